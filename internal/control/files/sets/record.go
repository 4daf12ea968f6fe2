package sets

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// recordOf returns an empty record if there is none.
func recordOf(from store.Reader, key manifest.Key) applied.Record {
	if r, err := applied.Records.Get(from, key.Folded()); err == nil {
		return *r
	}
	return applied.Record{}
}

// managesRecord also works for the record of an object that is gone.
func managesRecord(v objects.View, r *applied.Record) bool {
	inProject := r.ProjectID != "" && v.May(policy.Create, objects.EntityOf(manifest.KindProject, r.ProjectID))
	inTenant := r.TenantID != "" && v.May(policy.Grant, objects.EntityOf(manifest.KindTenant, r.TenantID))
	inSystem := v.May(policy.Grant, objects.System) || r.TenantID == "" && v.May(policy.Change, objects.System)
	return inProject || inTenant || inSystem || manages(v, r.Object)
}

func seesRecord(v objects.View, r *applied.Record) bool {
	return v.May(policy.View, r.Object) || managesRecord(v, r)
}

// driftOf returns the changes by hand to the object of a key, also if it is gone.
func driftOf(v objects.View, key manifest.Key) (texts []string) {
	r := recordOf(v.Store, key)
	if r.Unfinished || len(r.Drift.Changes) == 0 || !seesRecord(v, &r) {
		return nil
	}
	for _, c := range r.Drift.Changes {
		texts = append(texts, c.String())
	}
	return texts
}

// recorder stores a record in the transaction of an operation. So a set knows all that it has created, and two
// applies cannot create the same object twice, although VMs and disks may share a name. It implements tasks.Guard.
type recorder struct {
	record  applied.Record
	creates bool
	// previous is the object in the stored record at the time of the decision.
	previous model.Entity
}

func (r recorder) Run(_ context.Context, tx *store.Tx, change func(*store.Tx) error) (committed func(), _ error) {
	if err := change(tx); err != nil {
		return nil, err
	}
	created := store.Tasks.Created(tx)
	if len(created) == 0 {
		return func() {}, nil
	}
	if r.creates {
		task, err := store.Tasks.Get(tx, created[0])
		if err != nil {
			return nil, err
		}
		r.record.Object, r.record.Creator = task.Entity, r.record.Set
	}
	return func() {}, r.put(tx)
}

func (r recorder) put(tx *store.Tx) error {
	if stored, err := applied.Records.Get(tx, r.record.ID); err == nil && stored.Object != r.previous && stored.Object != r.record.Object {
		return stale("another apply has just created the object")
	}
	return applied.Records.Put(tx, &r.record)
}
