// Package losses finds out what a request destroys, from what its transactions write.
//
// An operation only records its intent, such as a cluster with fewer nodes, and reconcilers carry it out. So the records
// before and after a transaction tell what will be lost, whichever route has written them. On a fork of the store, [Assessor.Watch]
// turns that into a preview. On the real store, [Assessor.Forbid] stops a route that has not declared that it can destroy anything.
package losses

import (
	"context"
	"fmt"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Assessor reads the losses from transactions.
type Assessor struct{ Backups *backups.Core }

// Watch returns a context whose transactions add their losses to a preview.
func (a *Assessor) Watch(ctx context.Context) (context.Context, *model.ChangePreview) {
	preview := &model.ChangePreview{Losses: []model.Loss{}}
	return tasks.Guarded(ctx, guard{a, func(found *assessment) (func(), error) {
		return func() { found.addTo(preview) }, nil
	}}), preview
}

// Forbid returns a context whose transactions fail if they destroy anything.
func (a *Assessor) Forbid(ctx context.Context, route string) context.Context {
	return tasks.Guarded(ctx, guard{a, func(found *assessment) (func(), error) {
		if len(found.losses) > 0 {
			return nil, fmt.Errorf("%s would destroy %s, but is not declared as destructive", route, found.losses[0].Text)
		}
		return func() {}, nil
	}})
}

// guard implements tasks.Guard.
type guard struct {
	*Assessor
	judge func(*assessment) (committed func(), err error)
}

func (g guard) Run(_ context.Context, tx *store.Tx, change func(*store.Tx) error) (func(), error) {
	if err := change(tx); err != nil {
		return nil, err
	}

	found := &assessment{Core: g.Backups, tx: tx}
	if found.run(); found.err != nil {
		return nil, found.err
	}
	return g.judge(found)
}

// run looks at each sort of record that can hold data, or that a backup needs.
func (a *assessment) run() {
	each(a, store.Clusters, a.cluster)
	each(a, store.VMs, a.vm)
	each(a, store.Disks, a.disk)
	each(a, store.Remains, a.remains)
	each(a, store.Subnets, a.subnet)
	each(a, store.Orphans, a.orphan)
	each(a, store.Hosts, a.host)
	each(a, store.ClusterBackups, a.backup)
	each(a, store.DataBackups, func(was, now *model.DataBackup) { dataBackup(a, was, now) })
	each(a, store.Images, a.image)
	each(a, store.Flavors, a.flavor)
	each(a, store.Zones, a.zone)
	each(a, store.Projects, a.project)
	each(a, store.Tenants, a.tenant)
	a.backupLimit()

	for _, id := range store.DataRestores.Created(a.tx) {
		if r, err := store.DataRestores.Get(a.tx, id); a.check(err) {
			dataRestore(a, r)
		}
	}

	for _, id := range store.Tasks.Created(a.tx) {
		t, err := store.Tasks.Get(a.tx, id)
		if a.check(err) {
			a.task(t)
		}
	}
}
