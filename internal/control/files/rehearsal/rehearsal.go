// Package rehearsal stands in for hosts, nodes and reconcilers while a plan runs the real operations on a fork of
// the store. It assumes that every task succeeds, and records the result at once. It contacts nothing.
package rehearsal

import (
	"context"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/losses"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// World completes the tasks in a fork.
type World struct {
	*clusters.Core
	tasks.Writer
	Images *images.Service
	Losses *losses.Assessor
}

// Upload records the image that the upload of a document's file would create.
func (w *World) Upload(ctx context.Context, d *manifest.Image) (model.Entity, error) {
	f := &imagefile.File{SHA256: strings.ToLower(d.SHA256), Manifest: new(archive.PlainManifest())}
	if d.Manifest != manifest.NoArchive {
		var err error
		if f.Manifest, err = archive.ParseManifest([]byte(d.Manifest)); err != nil {
			return model.Entity{}, manifest.Errorf("file", "%v", err)
		}
	}
	return w.Images.AssumeUploaded(ctx, d.Name, d.Replication(), f)
}

// Settle completes the tasks of an object.
func (w *World) Settle(ctx context.Context, e model.Entity) error {
	if err := w.carryOut(ctx, e); err != nil {
		return err
	}
	return each(ctx, w, store.Tasks, store.Query{Index: "open", Value: e.ID}, func(tx *store.Tx, t *model.Task) error {
		return store.Tasks.Delete(tx, t.ID)
	})
}

func (w *World) carryOut(ctx context.Context, e model.Entity) error {
	switch e.Kind {
	case hosts.Noun, "subnet", "deployment":
		return w.settleHosts(ctx)
	case images.Noun:
		return one(ctx, w, store.Images, e.ID, w.settleImage)
	case "vm":
		return one(ctx, w, store.VMs, e.ID, w.VMs.AssumeDone)
	case disks.Kind:
		return one(ctx, w, store.Disks, e.ID, w.VMs.Disks.AssumeDone)
	case "cluster":
		return w.settleCluster(ctx, e.ID)
	case "warm-pool":
		return w.settleWarmPool(ctx, e.ID)
	}
	return nil
}

// one changes an object, if it exists.
func one[T any](ctx context.Context, w *World, c *store.Collection[T], id string, change func(*store.Tx, *T) error) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		object, err := c.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		return change(tx, object)
	})
}

// each changes the objects of a query, each in a transaction of its own.
func each[T any](ctx context.Context, w *World, c *store.Collection[T], q store.Query, change func(*store.Tx, *T) error) error {
	for q.Limit = 1; ; {
		err := w.Update(ctx, func(tx *store.Tx) error {
			page, next, err := c.List(tx, q)
			if q.After = next; len(page) == 0 {
				return err
			}
			return change(tx, page[0])
		})
		if err != nil || q.After == "" {
			return err
		}
	}
}

func (w *World) settleImage(tx *store.Tx, img *model.Image) error {
	if img.State == model.StatePendingDelete {
		return store.Images.Delete(tx, img.ID)
	}
	if img.State != model.StateCreating {
		return nil
	}
	img.State = model.StateReady
	if err := store.Images.Put(tx, img); err != nil {
		return err
	}
	return w.Types().ImageChanged(tx, img)
}
