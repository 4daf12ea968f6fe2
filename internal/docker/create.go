package docker

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func createContainer(ctx context.Context, q *request) error {
	asked := container.CreateRequest{Config: &container.Config{}}
	if err := q.decode(&asked); err != nil {
		return err
	}
	name := cmp.Or(strings.TrimPrefix(q.query.Get("name"), "/"), randomName("container"))
	q.describe(name + " from " + asked.Image)
	img, err := findImage(q, asked.Image)
	if err != nil {
		return err
	}
	order, err := spec.NewOrder(name, asked, &img.InspectResponse)
	if err != nil {
		return err
	}
	hasDisk := func(name string) bool {
		_, err := findVolume(q, name)
		return err == nil
	}
	if err := order.Inherit(hasDisk); err != nil {
		return err
	}
	if order.Container.Networks, err = resolveNetworks(q, order.Container.Networks); err != nil {
		return err
	}
	if err := freeName(ctx, q, name); err != nil {
		return err
	}
	var result container.CreateResponse
	err = startMachine(ctx, q, order.Container, order.Size, func(e engine) (err error) {
		result, err = createIn(ctx, e, order, img)
		return err
	})
	if err != nil {
		return err
	}
	result.Warnings = append(result.Warnings, order.Warnings...)
	return q.answer(http.StatusCreated, result)
}

// createIn creates a container in its new machine. The volumes come last, because they outlive a failure.
func createIn(ctx context.Context, e engine, order *spec.Order, img *imagecache.Image) (result container.CreateResponse, _ error) {
	if err := loadImage(ctx, e, img); err != nil {
		return result, err
	}
	query := url.Values{"name": {order.Container.Name}, "platform": e.query["platform"]}
	if err := e.call(ctx, http.MethodPost, "/containers/create?"+query.Encode(), order.Engine, &result); err != nil {
		return result, err
	}
	if !spec.IsID(result.ID) {
		return result, fmt.Errorf("the Engine in machine %s returned the id %q", e.machineID, model.Clip(result.ID))
	}
	for _, wanted := range order.Volumes {
		if _, err := ensureVolume(ctx, e.request, wanted, model.LocalitySpec{Kind: "vm", ID: e.machineID}); err != nil {
			return result, err
		}
	}

	warnings, err := keepAnonymousVolumes(ctx, e, order, result.ID)
	if err != nil {
		return result, err
	}
	result.Warnings = append(result.Warnings, warnings...)

	return result, edit(ctx, e.writer, e.machineID, func(_ *store.Tx, c *spec.Container) error {
		c.ID = result.ID
		return nil
	})
}

// freeName returns an error if a name is taken. It first removes a holder that the reconciler is about to remove.
func freeName(ctx context.Context, q *request, name string) error {
	holder := named(q.Store, containers, q.projectID, name)
	if holder == nil {
		return nil
	}
	v, err := store.VMs.Get(q.Store, holder.MachineID)
	if err != nil || v.Deleting {
		return destroy(ctx, q.Endpoint, holder.MachineID)
	}
	if holder.AutoRemove && holder.ID != "" && isMissing(q.engineOf(v.ID).call(ctx, http.MethodGet, pathOf(holder, "/json"), nil, nil)) {
		return destroyWhenRead(ctx, q.Endpoint, v.ID)
	}
	return checkNameFree(q.Store, q.projectID, name)
}

// checkNameFree starts its error like the Engine, because programs look for these words.
func checkNameFree(r store.Reader, projectID, name string) error {
	holder := named(r, containers, projectID, name)
	if holder == nil {
		return nil
	}
	const conflict = "Conflict. The container name %q is already in use by "
	if holder.ID == "" {
		return model.Errorf(model.CodeNameTaken, conflict+"a container that is being created", "/"+name).
			WithAction("choose another name, or wait: an interrupted creation ends within two minutes")
	}
	return model.Errorf(model.CodeNameTaken, conflict+"container %q", "/"+name, holder.ID).WithAction("remove or rename that container")
}
