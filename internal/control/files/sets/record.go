package sets

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/manifest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Record is what was last applied to an object.
type Record struct {
	// ID is the folded key of the document.
	ID     string       `json:"id"`
	Object model.Entity `json:"object"`
	// ProjectID decides who manages the record once the object is gone.
	ProjectID string `json:"projectId,omitempty"`
	// Document is JSON without the values of secrets.
	Document string `json:"document"`
	// Set has applied the document. Only that set prunes the object, and only if it is also the Creator.
	Set     string `json:"set"`
	Creator string `json:"creator,omitempty"`
	User    string `json:"user"`
	Time    int64  `json:"time"`
	// Unfinished is set from the first operation of an apply until the object matches.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Records has one object for each applied document.
var Records = store.NewCollection("applied", store.Schema[Record]{
	ID: func(r *Record) string { return r.ID },
	Index: map[string]func(*Record) []string{
		"set":      func(r *Record) []string { return []string{r.Set} },
		"objectId": func(r *Record) []string { return []string{r.Object.ID} },
	},
})

// recordOf returns an empty record if there is none.
func recordOf(from store.Reader, key manifest.Key) Record {
	if r, err := Records.Get(from, key.Folded()); err == nil {
		return *r
	}
	return Record{}
}

// Applied returns the record's document.
func (r Record) Applied() (manifest.Document, error) { return manifest.DecodeStored(r.Document) }

// managedBy also works for the record of an object that is gone.
func (r Record) managedBy(v objects.View) bool {
	if r.ProjectID == "" {
		return manages(v, r.Object) || v.May(policy.Change, objects.System)
	}
	return manages(v, r.Object) || v.May(policy.Create, objects.EntityOf(manifest.KindProject, r.ProjectID))
}

// recorder stores a record in the transaction of an operation. So a set knows all that it has created, and two
// applies cannot create the same object twice, although VMs and disks may share a name. It implements tasks.Guard.
type recorder struct {
	record  Record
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
	if stored, err := Records.Get(tx, r.record.ID); err == nil && stored.Object != r.previous && stored.Object != r.record.Object {
		return stale("another apply has just created the object")
	}
	return Records.Put(tx, &r.record)
}
