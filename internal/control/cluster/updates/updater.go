package updates

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/projectrules"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Steps of an update's task, in addition to kind.StepUpdateNodes.
const (
	stepGrow     = "GROW_DATA_DISKS"
	stepRollBack = "ROLL_BACK"
)

// Updater starts, follows and ends updates. It has no writer of its own.
type Updater struct {
	*admission.Planner
	Clusters sidetask.Clusters
	// Dial reaches the registries and proxies whose passwords are set. Without it, none is checked.
	Dial Dial
}

// Start checks a request, reserves what it needs, and returns its task. Only new settings and flavors
// need a cluster without a task. It may need the other changes to become ready.
func (u Updater) Start(ctx context.Context, w tasks.Writer, id string, spec model.ClusterUpdateSpec) (task *model.Task, err error) {
	planned, err := u.plan(u.Store, id, spec)
	if err != nil {
		return nil, err
	}
	if planned.setsSources {
		if err := u.RequireUpgraded(ctx, "would ignore allowed sources"); err != nil {
			return nil, err
		}
	}
	if len(planned.rolling) > 0 {
		if err := u.checkNodes(ctx, planned.after); err != nil {
			return nil, err
		}
	}
	if task, err = u.newTask(planned); err != nil {
		return nil, err
	}
	warnings, err := u.checkPasswords(ctx, planned)
	if err != nil {
		return nil, err
	}
	task.Steps[0].Warnings = append(task.Steps[0].Warnings, warnings...)
	return task, w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		c, err := u.plan(tx, id, spec)
		if err != nil {
			return err
		}
		if !slices.Equal(c.rolling, planned.rolling) {
			return model.Errorf(model.CodeConcurrentTask, "cluster %s changed in the meantime", c.before.Name).WithAction("check the cluster, and try again")
		}
		return u.begin(tx, c, task)
	})
}

// plan returns the valid change that a request asks for.
func (u Updater) plan(r store.Reader, id string, spec model.ClusterUpdateSpec) (*change, error) {
	cl, err := store.Lookup(r, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	if cl.State == model.ClusterPendingDelete {
		return nil, tasks.CheckWorked(cl, model.OpUpdateCluster)
	}
	img, err := store.Lookup(r, store.Images, cl.ImageID, model.CodeImageNotFound)
	if err != nil {
		return nil, err
	}
	k, err := u.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}
	c, err := newChange(kind.Describe(k), cl, spec)
	if err != nil {
		return nil, err
	}
	if err := c.checkEndpoint(u.Store); err != nil {
		return nil, err
	}
	if err := c.setOutbound(r, spec); err != nil {
		return nil, err
	}
	if err := firewalls.Check(u.Store, cl.ProjectID, c.after.AllowedSources, cl.AllowedSources); err != nil {
		return nil, err
	}
	if err := projectrules.CheckChange(r, k, cl, c.after); err != nil {
		return nil, err
	}
	if err := k.Validate(c.after, img.Node); err != nil || len(c.rolling) == 0 {
		return c, err
	}
	for _, name := range c.after.GroupNames() { // also of empty pools, which nothing else would check
		if _, err := tenancy.FlavorNamed(r, model.FlavorVM, c.after.Group(name).Flavor, "flavor"); err != nil {
			return nil, err
		}
	}
	return c, tasks.AdmitChange(r, cl, model.OpUpdateCluster)
}

func nodesOf(r store.Reader, cl *model.Cluster) ([]*model.VM, error) {
	nodes, _, err := store.VMs.List(r, store.Query{Index: "clusterId", Value: cl.ID})
	return nodes, err
}

func (u Updater) checkNodes(ctx context.Context, cl *model.Cluster) error {
	nodes, err := nodesOf(u.Store, cl)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(nodes, func(v *model.VM) bool { return v.SourceImageID != cl.ImageID && !v.Deleting }) {
		return tasks.ClusterStateError(cl, model.OpUpdateCluster, "the nodes of cluster %s have different images", cl.Name).
			WithAction("finish or undo the upgrade with 'pleiad cluster change-version CLUSTER --image-id IMAGE'")
	}
	p, err := store.Lookup(u.Store, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	return u.CheckUpdate(ctx, p, cl, nodes)
}

func (u Updater) newTask(c *change) (task *model.Task, err error) {
	switch entity := (model.Entity{ID: c.after.ID, Kind: "cluster"}); {
	case len(c.rolling) > 0 && c.grows:
		task = u.NewTask(model.OpUpdateCluster, entity, stepGrow, kind.StepUpdateNodes)
	case len(c.rolling) > 0:
		task = u.NewTask(model.OpUpdateCluster, entity, kind.StepUpdateNodes)
	case c.grows:
		task = u.NewTask(model.OpGrowDataDisks, entity, stepGrow)
	case c.setsSources:
		task = u.NewTask(model.OpSetAllowedSources, entity, model.OpSetAllowedSources)
	default:
		task = u.CompletedTask(model.OpUpdateCluster, entity)
		task.Steps[0].Warnings = pendingWarnings(c.before)
	}
	k, err := u.Clusters.KindOf(c.after)
	if err == nil && c.grows {
		task.Steps[0].Warnings = u.BackupWarnings(k, c.after)
	}
	return task, err
}

// pendingWarnings keeps a repeated request from looking like the success of the first one.
func pendingWarnings(cl *model.Cluster) []model.Error {
	if cl.Update == nil || cl.TaskID == "" {
		return nil
	}
	return []model.Error{*model.Errorf(model.CodeConcurrentTask, "an earlier update has not reached all nodes of cluster %s, and may be rolled back", cl.Name).
		WithAction("follow it with 'pleiad task monitor %s'", cl.TaskID)}
}

func (u Updater) begin(tx *store.Tx, c *change, task *model.Task) error {
	cl := c.after
	if err := deployment.PutAccounts(tx, cl.ID, c.accounts); err != nil {
		return err
	}
	if c.grows {
		if err := datadisks.Grow(tx, u.Base, u.Ledger, cl); err != nil {
			return err
		}
	}
	if len(c.rolling) > 0 {
		if err := u.TakeOver(tx, cl, task, ""); err != nil {
			return err
		}
		cl.Update, cl.PreviousSize = c.running(u.Now()), nil
		cl.SetDrain(model.DrainOptions{})
		if err := u.reprice(tx, cl); err != nil {
			return err
		}
	}
	if err := tasks.PutWithCluster(tx, task, cl); err != nil {
		return err
	}
	return history.PutTask(tx, task, slices.Concat(c.rolling, c.disks)...)
}
