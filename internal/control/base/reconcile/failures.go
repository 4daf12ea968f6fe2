package reconcile

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// An error is recorded once it has occurred this often in a row, and for this long. The record is then
// renewed at the same pace, because each write wakes the reconciler that fails.
const (
	repeatedTries = 3
	// RepeatedFor is how long a reconciler may fail before users learn of it.
	RepeatedFor = 30 * time.Second
)

// Failure is an error that repeats in the reconciler of one object.
type Failure struct {
	Noun     string `json:"noun"`
	ObjectID string `json:"objectId"`
	// Place is the id from Noun.Place, such as the host of a VM.
	Place string       `json:"place"`
	Cause *model.Error `json:"cause"`
	Since int64        `json:"since"`
}

// Failures has the errors that repeat, until their reconcilers succeed.
var Failures = store.NewCollection("reconcile-failures", store.Schema[Failure]{
	ID:    (*Failure).Key,
	Index: map[string]func(*Failure) []string{"subject": (*Failure).subjects},
})

// Key returns the id of the record.
func (f *Failure) Key() string { return key{f.Noun, f.ObjectID}.recordID() }

func (k key) recordID() string { return strings.ReplaceAll(k.Noun+","+k.ID, "/", ",") }

// subjects returns the ids of the objects whose conditions show the failure.
func (f *Failure) subjects() []string { return slices.Compact([]string{f.ObjectID, f.Place}) }

// String says which work fails, and why.
func (f *Failure) String() string {
	return "the server's work (" + strings.ReplaceAll(f.Noun, "-", " ") + ") keeps failing: " + f.Cause.Message
}

// streaks counts the failures in a row of each key. The zero value is ready.
type streaks struct {
	mu  sync.Mutex
	all map[key]streak
}

type streak struct {
	tries int
	// began is the time of the first failure, and recorded that of the last record, if there is one.
	began, recorded int64
}

// extend notes a failure, and reports whether it is time to record it.
func (s *streaks) extend(k key, now int64) (began int64, due bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.all == nil {
		s.all = map[key]streak{}
	}
	next, known := s.all[k]
	if !known {
		next.began = now
	}
	next.tries++

	due = next.tries >= repeatedTries && now-max(next.began, next.recorded) >= RepeatedFor.Milliseconds()
	if due {
		next.recorded = now
	}
	s.all[k] = next
	return next.began, due
}

func (s *streaks) end(k key) {
	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.all, k)
}

// recordFailure shows an error to users if it repeats.
func (s *Session) recordFailure(ctx context.Context, w *Writer, k key, place string, cause error) error {
	began, due := s.streaks.extend(k, s.Now())
	if !due {
		return nil
	}

	explained := s.Explain(cause)
	brief := model.Errorf(explained.Code, "%s", explained.Message).WithAction("%s", explained.Action)
	return w.Update(ctx, func(tx *store.Tx) error {
		f := &Failure{Noun: k.Noun, ObjectID: k.ID, Place: place, Cause: brief, Since: began}
		subjects := f.subjects()
		if old, err := Failures.Get(tx, k.recordID()); err == nil {
			f.Since, subjects = old.Since, append(subjects, old.Place)
		}

		if err := Failures.Put(tx, f); err != nil {
			return err
		}
		return showFailures(tx, subjects)
	})
}

// updater commits a transaction, with or without the fence of a shard.
type updater func(context.Context, func(*store.Tx) error) error

// forgetFailure removes what recordFailure has stored. It costs no write if there is nothing.
func (s *Session) forgetFailure(ctx context.Context, update updater, k key) error {
	s.streaks.end(k)
	if _, err := Failures.Get(s.Store, k.recordID()); errors.Is(err, store.ErrNotFound) && !showsFormerFailure(s.Store, k.ID) {
		return nil
	}

	return update(ctx, func(tx *store.Tx) error {
		f, err := Failures.Get(tx, k.recordID())
		if errors.Is(err, store.ErrNotFound) {
			return showFailures(tx, []string{k.ID})
		}
		if err != nil {
			return err
		}

		if err := Failures.Delete(tx, k.recordID()); err != nil {
			return err
		}
		return showFailures(tx, f.subjects())
	})
}

// addFailures enqueues the keys of a shard that have a record, and those whose objects are gone. Noun.IDs may not list them.
func (s *Session) addFailures(shard int) {
	all, _, _ := Failures.List(s.Store, store.Query{}) // fails only for an unknown index
	for _, f := range all {
		n := s.noun(f.Noun)
		if n == nil {
			continue // a replica of another release has written it
		}

		if place, exists := n.Place(f.ObjectID); !exists || ShardOf(place) == shard {
			s.queue.add(key{f.Noun, f.ObjectID})
		}
	}
}
