package kindcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

// trial runs a new image of a kind on a server, in place of the last one.
type trial struct {
	*kit.Session
	api       *client.Client
	spec      types.ClusterCreateSpec
	imageName string
	upgrade   bool
}

// describe completes the request. It refuses unknown roles, settings and subnets before anything is deleted.
func (t *trial) describe(c *cobra.Command, flags *clustercmd.ClusterFlags, k types.ClusterKind) error {
	t.imageName = "try-" + strings.ReplaceAll(strings.ToLower(string(k.Type)), "_", "-")
	t.spec.Type, t.spec.Name = string(k.Type), cmp.Or(t.spec.Name, t.imageName)
	if err := flags.Shape.Parse(c, &t.spec); err != nil {
		return err
	}
	if err := clustercmd.CheckNames(&k, &t.spec); err != nil || flags.Subnet == "" {
		return err
	}
	subnet, err := nouns.Subnets.Resolve(c.Context(), t.Session, flags.Subnet)
	t.spec.SubnetID = subnet.ID
	return err
}

func (t *trial) run(ctx context.Context, image io.Reader, size int64) (err error) {
	if t.api, err = t.Conn.API(); err != nil {
		return err
	}
	project, err := t.Scope.Project(ctx)
	if err != nil {
		return err
	}
	last, err := t.lastCluster(ctx, project.ID)
	if err != nil {
		return err
	}
	if err := t.uploadImage(ctx, image, size); err != nil {
		return err
	}
	task, err := t.replace(ctx, project.ID, last)
	if err == nil {
		err = nouns.Clusters.Finish(ctx, t.Session, task, t.spec.Name)
	}
	if !errors.Is(err, kit.ErrInterrupted) {
		t.deleteEarlierImages(ctx)
	}
	if _, failed := errors.AsType[*kit.TaskError](err); failed {
		return kit.WithAction(err, "correct the folder, and run this command again")
	}
	return err
}

func (t *trial) upgrades(last *types.Cluster) bool { return t.upgrade && last.Endpoint != "" }

func (t *trial) isOwn(image types.Image) bool {
	named := image.Name == t.imageName || image.Name == model.SupersededName(t.imageName, image.ID)
	return named && image.Node != nil && image.Node.ClusterType == t.spec.Type
}

// lastCluster returns the cluster that the trial may replace, or nil if the name is free.
func (t *trial) lastCluster(ctx context.Context, projectID string) (*types.Cluster, error) {
	all, err := t.api.Clusters.List(ctx, projectID)
	found := kit.WithName(all, t.spec.Name, func(c types.Cluster) []string { return []string{c.Name} })
	if err != nil || len(found) == 0 {
		return nil, err
	}
	last := &found[0]
	image, err := t.api.Images.Get(ctx, last.ImageID)
	switch {
	case err != nil:
		return nil, err
	case string(last.Type) != t.spec.Type:
		return nil, kit.Usagef("cluster %s has the type %s; choose another --name", last.Name, last.Type)
	case t.upgrades(last), last.Endpoint == "" && t.isOwn(*image): // the second has never served, and so has no data
		return last, nil
	case !t.isOwn(*image) && !health.NeverReady(convert.To[*model.Cluster](last)):
		return nil, kit.Usagef("cluster %s is not from an earlier try, and may have data; choose another --name, or add --upgrade", last.Name)
	}
	return last, t.Prompt.Confirm("delete cluster " + last.Name + " with its data, and create it again")
}

func (t *trial) uploadImage(ctx context.Context, image io.Reader, size int64) error {
	body, done := t.Progress.NewMeter(image, "Uploading "+t.imageName, size)
	task, err := t.api.Images.Create(ctx, t.imageName, "ON_DEMAND", body)
	if done(); err != nil {
		return err
	}
	t.spec.ImageID = task.Entity.ID
	// Unlike follow, this leaves out the warnings about the last try's image, which is deleted next.
	ended, err := t.Tasks.Watch(ctx, *task, t.imageName)
	if err == nil && ended.State == types.TaskError {
		return kit.NewTaskError(ended)
	}
	return err
}

func (t *trial) replace(ctx context.Context, projectID string, last *types.Cluster) (*types.Task, error) {
	switch {
	case last == nil:
	case t.upgrades(last):
		return t.api.Clusters.ChangeVersion(ctx, last.ID, types.ClusterChangeVersionOperation{NewImageID: t.spec.ImageID})
	default:
		if err := t.validate(ctx, projectID); err != nil {
			return nil, err
		}
		task, err := t.api.Clusters.Delete(ctx, last.ID)
		if err != nil {
			return nil, err
		}
		if _, err := t.Tasks.Follow(ctx, *task, last.Name); err != nil {
			return nil, err
		}
	}
	return t.api.Clusters.Create(ctx, projectID, t.spec)
}

// validate refuses wrong values and flavors. Other shortages may end when the last cluster is gone.
func (t *trial) validate(ctx context.Context, projectID string) error {
	preview, err := t.api.Clusters.Preview(ctx, projectID, t.spec)
	if err != nil {
		return err
	}
	for _, shortage := range preview.Shortages {
		if shortage.Code == types.CodeFlavorNotFound {
			return &shortage
		}
	}
	return nil
}

// deleteEarlierImages relies on the server to keep an image that a cluster still has.
func (t *trial) deleteEarlierImages(ctx context.Context) {
	all, err := t.api.Images.List(ctx)
	for _, image := range all {
		if t.isOwn(image) && image.ID != t.spec.ImageID && image.State != types.StatePendingDelete {
			_, refusal := t.api.Images.Delete(ctx, image.ID)
			err = errors.Join(err, refusal)
		}
	}
	if err != nil {
		_, _ = fmt.Fprintln(t.Env.Stderr, "Warning: an image of an earlier try remains:", kit.OneLine(err.Error()))
	}
}
