package wizard

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// preferredType is the default among node images of several cluster types.
const preferredType = string(types.Kubernetes)

// existingImage returns the server's copy of the image file or, without a file, its newest node
// image, preferably of the default type. It returns nil if there is none.
func (r *run) existingImage(ctx context.Context) (found *types.Image, _ error) {
	all, err := r.server.API.Images.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, image := range lookup.NodeImages(all, r.plan.Image.ClusterType()) {
		if m := r.plan.Image.manifest; m != nil && (image.Node.Version != m.Version || image.Size != r.plan.Image.size) {
			continue
		}
		if found == nil || found.Node.ClusterType != preferredType || image.Node.ClusterType == preferredType {
			found = &image
		}
	}
	return found, nil
}

// imageStep uploads the node image, and enables its cluster type.
type imageStep struct{ *run }

func (r imageStep) ensureImage(ctx context.Context) error {
	if err := r.awaitEarlier(ctx, "CREATE_IMAGE"); err != nil {
		return err
	}
	image, err := r.existingImage(ctx)
	switch {
	case err != nil:
		return err
	case image != nil && (r.plan.Image.file != nil || r.done(types.SetupImage)):
		r.Terminal.Say("Nothing to upload: the server has image %s", image.Name)
	default:
		if image, err = r.uploadImage(ctx); err != nil {
			return err
		}
	}
	r.nodeImage, r.result.ClusterType = image, image.Node.ClusterType
	status, err := r.server.API.SetupStatus(ctx, image.Node.ClusterType)
	if err != nil {
		return err
	}
	r.server.Status = status
	if !r.done(types.SetupImage) { // such as an image in a format that no host supports
		return r.blocked(types.SetupImage)
	}
	if r.done(types.SetupClusterType) {
		return nil
	}
	d, err := lookup.Deployment(ctx, r.server.API)
	if err != nil {
		return err
	}
	task, err := r.server.API.Deployments.EnableClusterType(ctx, d.ID, types.ClusterConfigurationSpec{Type: image.Node.ClusterType, ImageID: image.ID})
	_, err = r.await(ctx, task, err)
	return err
}

// unusedImageName names an image after its type and version.
func unusedImageName(all []types.Image, m *archive.Manifest) string {
	plain := strings.ToLower(m.Kind) + "-" + m.Version
	name := plain
	for n := 2; slices.ContainsFunc(all, func(i types.Image) bool { return i.Name == name }); n++ {
		name = fmt.Sprintf("%s-%d", plain, n)
	}
	return name
}

func (r imageStep) uploadImage(ctx context.Context) (*types.Image, error) {
	n := r.plan.Image
	if n.file == nil {
		r.Terminal.Say(`Nodes start from a node image. Download one of the release, or build one with "pleiad image build".`)
		if err := r.Terminal.Ask(Question{Flag: "image", Prompt: "File of the node image", Value: &n.Path, Fallback: nearbyImage()}); err != nil {
			return nil, err
		}
		if rest, inHome := strings.CutPrefix(n.Path, "~/"); inHome { // no shell has seen the answer
			n.Path = filepath.Join(r.Workstation.HomeDir(), rest)
		}
		var err error
		if n.Path, err = userfile.Path("", n.Path); err != nil {
			return nil, err
		}
		if err := n.Open(); err != nil {
			return nil, err
		}
		defer n.Close()
	}
	all, err := r.server.API.Images.List(ctx)
	if err != nil {
		return nil, err
	}
	body, done := r.Progress.Meter(io.NewSectionReader(n.file, 0, n.size), "Uploading "+filepath.Base(n.Path), n.size)
	task, err := r.server.API.Images.Create(ctx, unusedImageName(all, n.manifest), "EAGER", body)
	done()
	id, err := r.await(ctx, task, err)
	if err != nil {
		return nil, err
	}
	return r.server.API.Images.Get(ctx, id)
}
