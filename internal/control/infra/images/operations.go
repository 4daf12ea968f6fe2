package images

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// ValidateName validates the name of an image or a disc, and suggests a valid one.
func ValidateName(name string) error {
	if err := model.ValidateImageName(name); err != nil {
		return model.AsError(err).WithAction("choose a name such as %s: pass --name, or use it as the file name of the upload", imagefile.NameOf(name))
	}
	return nil
}

// ValidateSpec validates the name and the replication type of a new image.
func ValidateSpec(name, replication string) error {
	if err := ValidateName(name); err != nil {
		return err
	}
	if replication != "EAGER" && replication != "ON_DEMAND" {
		return model.Errorf(model.CodeInvalidEntity, "ImageReplication must be EAGER or ON_DEMAND (was %q)", model.Clip(replication))
	}
	return nil
}

// CreateImage stores an image that it reads from body, and starts copying it to the hosts.
// Nothing is recorded before the whole upload has been checked.
func (s *Service) CreateImage(ctx context.Context, name, replication string, body io.Reader) (*model.Task, error) {
	if err := ValidateSpec(name, replication); err != nil {
		return nil, err
	}
	img := s.Files.newImage(tasks.NewID(), name, replication)
	task := s.NewTask(opCreate, model.Entity{ID: img.ID, Kind: "image"}, stepUpload, stepReplicate)
	tasks.SetStep(task, stepUpload, model.TaskStarted, "", nil, s.Now())
	f, err := s.Files.local.Save(ctx, img.ID, body)
	if err != nil {
		return nil, err
	}
	lost, err := s.Files.findLost(name, f)
	if err != nil {
		return nil, errors.Join(err, s.Files.local.Delete(img.ID))
	}
	if lost != nil {
		return s.restoreFile(ctx, lost, img.ID)
	}
	describe(img, f)
	if _, ok := f.Manifest.Payload(archive.Template); ok {
		img.ReplicationType = "EAGER" // only the hosts can tell whether the template is usable
	}
	if img.Node, err = s.nodeImage(f.Manifest); err != nil {
		return nil, errors.Join(err, s.Files.local.Delete(img.ID))
	}
	tasks.SetStep(task, stepUpload, model.TaskCompleted, fmt.Sprintf("%d MB", f.Size>>20), nil, s.Now())
	err = s.Update(ctx, func(tx *store.Tx) (err error) {
		if task.Steps[0].Warnings, err = succeed(tx, img); err != nil {
			return err
		}
		return errors.Join(store.Images.Put(tx, img), store.Tasks.Put(tx, task))
	})
	if err != nil && !errors.Is(err, store.ErrUnknownOutcome) {
		return nil, errors.Join(err, s.Files.local.Delete(img.ID))
	}
	return task, err
}

// nodeImage returns what a manifest says about nodes, or nil for a plain image. Only uploads come
// here, so only operators can add a kind: an image of a tenant's VM is always plain.
func (s *Service) nodeImage(m *archive.Manifest) (*model.NodeImage, error) {
	if m.Kind == archive.Plain {
		if len(m.Definition) > 0 {
			return nil, model.Errorf(model.CodeInvalidImageState, "an image of type %s cannot carry a kind", archive.Plain).
				WithAction("give the kind another type, and build the image again")
		}
		return nil, nil
	}
	image := &model.NodeImage{
		ClusterType: m.Kind, Version: m.Version, Architecture: kernelArchitecture(m.Architecture),
		Components: m.Components, ContainerImages: m.Images, AddOns: m.AddOns, Definition: m.Definition,
	}
	return image, s.Types.CheckImage(image)
}

// restoreFile replaces an image's lost file with one that was just uploaded under another id.
func (s *Service) restoreFile(ctx context.Context, img *model.Image, uploaded string) (*model.Task, error) {
	if err := s.Files.local.Rename(uploaded, img.ID); err != nil {
		return nil, errors.Join(err, s.Files.local.Delete(uploaded))
	}
	task := s.CompletedTask(opCreate, model.Entity{ID: img.ID, Kind: "image"})
	return task, errors.Join(s.Update(ctx, func(tx *store.Tx) error { return store.Tasks.Put(tx, task) }), s.Files.record(ctx, s.Writer, img.ID, true))
}

// describe records what an image's file contains.
func describe(img *model.Image, f *imagefile.File) {
	img.Size, img.SHA256, img.Formats = f.Size, f.SHA256, formats(f)
	_, img.HasSBOM = f.Manifest.Payload(archive.SBOM)
}

func formats(f *imagefile.File) []string {
	var all []string
	for _, p := range f.Manifest.Payloads {
		if p.Format != archive.SBOM {
			all = append(all, string(p.Format))
		}
	}
	return all
}

// kernelArchitecture translates the name that Go and Debian use for an architecture into
// the kernel's, which hypervisors use.
func kernelArchitecture(name string) string {
	switch name {
	case "amd64":
		return "x86_64"
	case "arm64":
		return "aarch64"
	}
	return name
}

// DeleteImage deletes an image that no cluster or VM uses. The reconciler then removes it from
// the hosts.
func (s *Service) DeleteImage(ctx context.Context, id string) (*model.Task, error) {
	task := s.NewTask(opDelete, model.Entity{ID: id, Kind: "image"}, opDelete)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		img, err := store.Lookup(tx, store.Images, id, model.CodeImageNotFound)
		if err != nil {
			return err
		}
		if img.State == model.StatePendingDelete {
			return model.Errorf(model.CodeInvalidImageState, "image %s is already being deleted", img.Name).With("id", id)
		}
		dep, err := store.Deployments.Get(tx, deployment.ID)
		if err != nil {
			return err
		}
		for _, conf := range dep.ClusterConfigurations {
			if conf.ImageID == id && !conf.Automatic {
				return model.Errorf(model.CodeInvalidImageState, "cluster type %s is enabled with image %s", conf.Type, img.Name).
					With("id", id).WithAction("enable the type with another image, or run 'pleiad deployment disable-cluster-type --type %s'", conf.Type)
			}
		}
		in := store.Query{Index: "image", Value: id}
		clusters, err1 := store.Clusters.Count(tx, in)
		vms, err2 := store.VMs.Count(tx, in)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		if clusters+vms > 0 {
			refusal := tasks.NotEmpty("image", img.Meta, fmt.Sprintf("%s and %s created from it", model.Count(clusters, "cluster"), model.Count(vms, "VM")))
			if clusters > 0 { // they need it for new nodes, and for their kind
				return refusal.WithAction("move the clusters to another image with 'pleiad cluster change-version CLUSTER --image-id IMAGE', or delete them first")
			}
			return refusal
		}
		img.State = model.StatePendingDelete
		if err := s.Types.ImageChanged(tx, img); err != nil {
			return err
		}
		err = s.ChangeOpen(tx, id, opCreate, func(t *model.Task) {
			tasks.Fail(t, stepReplicate, model.Errorf(model.CodeConcurrentTask, "the image is being deleted").With("task", task.ID), s.Now())
		})
		return errors.Join(err, s.Ledger.ReturnImage(tx, img), store.Images.Put(tx, img), store.Tasks.Put(tx, task))
	})
}
