package images

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Noun is the name under which images are reconciled.
const Noun = "image"

// Operations and steps of the tasks of images.
const (
	opCreate      = "CREATE_IMAGE"
	opDelete      = "DELETE_IMAGE"
	stepUpload    = "UPLOAD_IMAGE"
	stepReplicate = "REPLICATE_IMAGE"
)

// ClusterTypes follows the node images.
type ClusterTypes interface {
	// CheckImage refuses an image that carries a kind which the server cannot use.
	CheckImage(image *model.NodeImage) error
	// ImageChanged is called in the transaction that makes an image READY or starts deleting it.
	ImageChanged(tx *store.Tx, img *model.Image) error
}

// Service carries out operations on images.
type Service struct {
	tasks.Base
	tasks.Writer
	Files  *Files
	Ledger *ledger.Ledger
	Types  ClusterTypes
}

// Run keeps this replica's image files in sync with the store until ctx ends.
func (s *Service) Run(ctx context.Context) { s.Files.run(ctx, s.Writer) }

// Reconciler copies images to hosts, and removes them.
type Reconciler struct {
	tasks.Base
	Sessions   *hosts.Sessions
	Connectors hypervisor.Connectors
	Files      *Files
	Types      ClusterTypes
	Owner      string // id of this installation

	copying driverkit.Locks // by image and host
}

// Copies reads and updates the records of which hosts have which images.
type Copies struct{ Store store.Reader }

// OnHost returns the images that a host has, or may have, copies of.
func (c Copies) OnHost(hostID string) ([]*model.Image, error) {
	all, _, err := store.Images.List(c.Store, store.Query{})
	var found []*model.Image
	for _, img := range all {
		if _, ok := img.Hosts[hostID]; ok {
			found = append(found, img)
		}
	}
	return found, err
}

// ForgetCopies removes a host's copies from the records of images.
func (Copies) ForgetCopies(tx *store.Tx, images []*model.Image, hostID string) error {
	for _, img := range images {
		img, err := store.Images.Get(tx, img.ID)
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		delete(img.Hosts, hostID)
		if err := store.Images.Put(tx, img); err != nil {
			return err
		}
	}
	return nil
}
