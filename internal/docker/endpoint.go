package docker

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// sweepInterval is how often the image cache is swept. Files that no index has are deleted at this age.
const sweepInterval = time.Hour

// Endpoint serves all projects. It is safe for concurrent use.
type Endpoint struct {
	tasks.Base
	writer  tasks.Writer
	control *control.Controller
	images  *imagecache.Cache
	engines *http.Transport

	// readers counts the requests that hold a machine: they set it up, or still read its container's output.
	readers counter
	// volumeLocks keep this replica from moving a volume twice at once.
	volumeLocks locks
}

// New returns an Endpoint, and adds its reconciler to a controller that is not running yet. The
// controller's SoloRoles must include spec.Role.
func New(c *control.Controller, images *imagecache.Cache) *Endpoint {
	e := &Endpoint{Base: c.Solo.Base, writer: c.Solo.Writer, control: c, images: images, engines: newTransport(c.Solo)}
	c.Replicas.Register(reconciler{e.Base})
	return e
}

// Run looks after this replica's images until ctx ends, and then closes the idle connections to machines.
func (e *Endpoint) Run(ctx context.Context) {
	defer e.engines.CloseIdleConnections()
	exists := func(projectID string) bool {
		_, err := store.Projects.Get(e.Store, projectID)
		return !errors.Is(err, store.ErrNotFound)
	}
	for again := true; again; again = retry.Pause(ctx, sweepInterval) {
		if err := e.images.Sweep(exists, e.Clock().Add(-sweepInterval)); err != nil {
			e.Log.Warn("cannot delete unused files of container images", "error", err)
		}
	}
}

// nodeImage returns the image that new machines boot.
func (e *Endpoint) nodeImage() (*model.NodeImage, error) {
	img, err := admission.ChooseImage(e.control.Solo.Types(), spec.Role.Type, model.ClusterCreateSpec{})
	if errors.Is(err, model.ErrorOf(model.CodeClusterTypeNotConfigured)) {
		return nil, model.Errorf(model.CodeClusterTypeNotConfigured, "containers run in the node image of the cluster type %s, which is not enabled", spec.Role.Type).
			WithAction("%s", model.AsError(err).Action)
	} else if err != nil {
		return nil, err
	}
	return img.Node, checkEngine(img.Node)
}
