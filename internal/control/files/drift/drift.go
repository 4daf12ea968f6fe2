// Package drift finds where objects differ from their applied documents, and VMs on hosts from their records.
// It changes neither.
package drift

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// recheck finds the effects of other objects, such as an image that has passed its name on.
	recheck = 10 * time.Minute
	// keepGone is how long the record of a deleted object is kept.
	keepGone = 30 * 24 * time.Hour
	// maxChanges limits the size of a record.
	maxChanges = 50
)

// Reconciler keeps the Drift of each record up to date.
type Reconciler struct{ deployment.Types }

// Name implements reconcile.Noun.
func (Reconciler) Name() string { return "drift" }

// Place implements reconcile.Noun.
func (Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, applied.Records, func(record *applied.Record) string { return record.ID })
}

// Watch implements reconcile.Noun.
func (r Reconciler) Watch(w *reconcile.Waker) {
	wake := func(objectID string) {
		for _, record := range applied.To(r.Store, objectID) {
			w.Wake(record.ID)
		}
	}
	objects.Follow(w, wake)
	reconcile.Follow(w, store.Tasks, func(e store.Event[model.Task]) { wake(cmp.Or(e.New, e.Old).Entity.ID) })
	reconcile.Follow(w, applied.Records, func(e store.Event[applied.Record]) { w.Wake(e.ID) })
}

// Reconcile implements reconcile.Noun.
func (r Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	record, err := applied.Records.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	drift, err := r.driftOf(record)
	if err != nil {
		return 0, err
	}
	expired := drift.Gone && r.Now()-drift.Changes[0].Time > keepGone.Milliseconds()
	if !expired && reflect.DeepEqual(drift, record.Drift) {
		return recheck, nil
	}
	return recheck, w.Update(ctx, func(tx *store.Tx) error {
		current, err := applied.Records.Get(tx, id)
		if err != nil || !reflect.DeepEqual(current, record) { // that change wakes it again
			return store.IgnoreNotFound(err)
		}
		if expired {
			return applied.Records.Delete(tx, id)
		}
		current.Drift = drift
		return applied.Records.Put(tx, current)
	})
}

// driftOf reads the tasks before the object for Seen, and after it for the authors, so that it misses none in between.
func (r Reconciler) driftOf(record *applied.Record) (applied.Drift, error) {
	before := record.Drift
	drift := applied.Drift{Time: before.Time, Seen: before.Seen}
	if last := latest(r.requests(record.Object.ID)); !record.Unfinished && lastEvent(last) > record.Time {
		drift.Seen = lastEvent(last)
	}
	texts, gone, err := r.compare(record)
	for _, text := range texts[:min(len(texts), maxChanges)] {
		if i := slices.IndexFunc(before.Changes, func(c applied.Change) bool { return c.Text == text }); i >= 0 {
			drift.Changes = append(drift.Changes, before.Changes[i])
		} else {
			drift.Changes = append(drift.Changes, applied.Change{Text: text, Users: r.authors(record), Time: r.Now()})
		}
	}
	if drift.Gone = gone; (len(texts) == 0) != (len(before.Changes) == 0) {
		drift.Time = r.Now()
	}
	return drift, err
}

// compare returns a text for each difference between an object and its document.
func (r Reconciler) compare(record *applied.Record) (texts []string, gone bool, _ error) {
	d, err := record.Decode()
	if err != nil {
		return nil, false, err
	}
	everything := objects.View{Types: r.Types, Require: func(policy.Permission, model.Entity) error { return nil }}
	state, err := everything.Locate(d, record.Object.ID)
	switch {
	case err != nil || state.Entity != record.Object: // an error means that several others have its name
		return []string{"it was deleted or renamed"}, true, nil
	case record.Unfinished:
		return nil, false, nil
	}
	if err := state.Compare(d); err != nil {
		return []string{"its document no longer applies: " + model.AsError(err).Message}, false, nil
	}
	for _, difference := range state.Changed {
		texts = append(texts, describe(d.Key(), difference))
	}
	return texts, false, nil
}

func describe(key manifest.Key, d model.Difference) string {
	field := model.Clip(strings.Join(d.Path, "."))
	if key.Kind == manifest.KindClusterType { // it is shown with the deployment
		field += " of " + key.String()
	}
	return fmt.Sprintf("%s is %s instead of %s", field, cmp.Or(model.Clip(d.From), "absent"), cmp.Or(model.Clip(d.To), "absent"))
}
