package docker

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/volume"

	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// keepAnonymousVolumes gives a disk to each volume that the Engine has made up for a new container, so that its data
// outlives the machine. A volume that cannot have one stays on the machine, with a warning.
func keepAnonymousVolumes(ctx context.Context, e engine, order *spec.Order, id string) (warnings []string, _ error) {
	if order.Container.AutoRemove {
		return nil, nil
	}

	var described struct{ Mounts []container.MountPoint }
	if err := e.call(ctx, http.MethodGet, "/containers/"+id+"/json", nil, &described); err != nil {
		return nil, err
	}

	for _, m := range order.NewAnonymous(described.Mounts) {
		err := keepVolume(ctx, e, m.Name)
		if err == nil {
			continue
		}

		cause, isRefusal := errors.AsType[*model.Error](err)
		if !isRefusal || ctx.Err() != nil {
			return nil, err
		}
		warnings = append(warnings, fmt.Sprintf("the anonymous volume at %s has no disk, and will be lost with its container: %s", model.Clip(m.Destination), cause.Message))

		err = edit(ctx, e.writer, e.machineID, func(_ *store.Tx, c *spec.Container) error {
			c.Drop(m.Name)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return warnings, nil
}

// keepVolume records the use first, so that no prune takes the new disk.
func keepVolume(ctx context.Context, e engine, name string) error {
	err := edit(ctx, e.writer, e.machineID, func(_ *store.Tx, c *spec.Container) error {
		if len(c.Volumes) >= model.MaxNodeVolumes {
			return spec.Invalid("a container can have at most %d disks", model.MaxNodeVolumes)
		}
		c.Keep(name, true)
		return nil
	})
	if err != nil {
		return err
	}

	asked := volume.CreateRequest{Name: name, Labels: map[string]string{anonymousLabel: ""}}
	_, err = ensureVolume(ctx, e.request, asked, model.LocalitySpec{Kind: "vm", ID: e.machineID})
	return err
}

// removeAnonymousVolumes deletes those of a removed container that no other uses.
func removeAnonymousVolumes(ctx context.Context, q *request, c *spec.Container) (err error) {
	for _, name := range c.Anonymous {
		if d, gone := findVolume(q, name); gone == nil && usersOfVolume(q, name) == nil {
			err = errors.Join(err, deleteDisk(ctx, q, d.DiskID))
		}
	}
	return err
}
