package objects

import (
	"cmp"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// State is an object in relation to its document.
type State struct {
	// Entity and Current are zero if the object does not exist.
	Entity  model.Entity
	Current manifest.Document
	// Changed and Ignored are the results of manifest.Compare.
	Changed, Ignored manifest.Differences

	view   View
	object object
	want   manifest.Document
}

// Locate finds the object of a valid document, and compares nothing. id is the object's, if it is known.
func (v View) Locate(d manifest.Document, id string) (*State, error) {
	found, err := v.find(d.Key(), id)
	s := &State{view: v, object: found, want: d}
	if found == nil {
		return s, err
	}
	s.Entity = found.entity()
	return s, v.Require(policy.View, s.Entity)
}

// Compare compares the object with a version of its document.
func (s *State) Compare(d manifest.Document) error {
	if s.want = manifest.Clone(d); !s.Exists() {
		return nil
	}
	if err := s.object.compare(s); err != nil {
		return errors.Join(err, s.view.CheckReferences(d))
	}
	return nil
}

// Exists reports whether there is an object that the user may find.
func (s *State) Exists() bool { return s.object != nil }

// Fault says why the object does not work, or returns "".
func (s *State) Fault() (why string) {
	if s.Exists() {
		why, _ = s.object.fault()
	}
	return why
}

// Next returns the next operation on the way to the document, or nil at its end. With unfinished, an earlier
// attempt has changed the object, so the way ends only when the object works.
func (s *State) Next(unfinished bool) (*Operation, error) {
	op, err := s.next(unfinished)
	return identified(op), errors.Join(s.checkReferences(), err)
}

func (s *State) next(unfinished bool) (*Operation, error) {
	switch running := s.running(); {
	case !s.Exists():
		return s.creation()
	case len(s.Changed.Fixed()) > 0:
		return s.removal().removing(s.Changed.Fixed()), nil
	case running != nil && (unfinished || len(s.Changed) > 0 || deletes(running)):
		return waiting(running), nil
	}
	why, remedy := s.object.fault()
	if unfinished && why != "" && remedy == nil {
		return nil, model.Errorf(model.CodeStateError, "it has failed: %s", why).WithAction("remove the cause, delete it, and apply the files again")
	}
	if len(s.Changed) > 0 {
		return s.update()
	}
	if unfinished {
		return remedy, nil
	}
	return nil, nil
}

func (s *State) update() (*Operation, error) {
	op, err := s.object.update(s.want, s.Changed)
	if op == nil && err == nil {
		return nil, Unreachable(s.Changed[0])
	}
	return op, err
}

// Unreachable returns the error for a difference that no operation removes.
func Unreachable(d model.Difference) error {
	return manifest.Errorf(strings.Join(d.Path, "."), "would be %q instead of %q", model.Clip(d.From), model.Clip(d.To)).
		WithAction("use that value, or remove the field or the document that contradicts this one")
}

// NextRemoval returns the next operation of the object's deletion, or nil at its end.
func (s *State) NextRemoval() *Operation {
	if !s.Exists() {
		return nil
	}
	return identified(s.removal())
}

// removal does not wait for a cluster, whose task may be stuck, and which can be deleted in any state.
func (s *State) removal() *Operation {
	if running := s.running(); running != nil && (deletes(running) || s.want.Key().Kind != manifest.KindCluster) {
		return waiting(running)
	}
	return s.object.remove(s.want)
}

func (s *State) creation() (*Operation, error) {
	var errs []error
	manifest.EachSecret(s.want, func(field string, secret *manifest.Secret) {
		if secret.Value == "" {
			errs = append(errs, manifest.Errorf(field, "%s has no value", model.Clip(cmp.Or(secret.Env, secret.File, "the secret"))).WithAction("set it, or name another variable or a file"))
		}
	})
	k := s.want.Key().Kind
	op, err := nouns[k].creation(s.view, s.want)
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	op.Summary, op.Effect, op.Creates = cmp.Or(op.Summary, "create the "+k.Noun()), model.EffectCreate, true
	return op, nil
}

// checkReferences skips the fields that stay as they are, so that an export always applies.
func (s *State) checkReferences() error {
	if !s.Exists() {
		return s.view.CheckReferences(s.want)
	}
	if len(s.Changed) == 0 {
		return nil
	}
	var errs []error
	for _, r := range manifest.References(s.want) {
		if len(s.Changed.In(r.Path[0])) > 0 {
			errs = append(errs, s.view.checkReference(r))
		}
	}
	return errors.Join(errs...)
}

// CheckReferences returns an error for each object that a document names, and that the user cannot find.
func (v View) CheckReferences(d manifest.Document) error {
	var errs []error
	for _, r := range manifest.References(d) {
		errs = append(errs, v.checkReference(r))
	}
	return errors.Join(errs...)
}

// running returns a task that keeps other operations from the object, or nil.
func (s *State) running() *model.Task {
	for _, t := range listed(s.view, store.Tasks, "open", s.Entity.ID) {
		if t.Operation != model.OpEnterMaintenance {
			return t
		}
	}
	return nil
}

func deletes(t *model.Task) bool { return strings.HasPrefix(t.Operation, "DELETE_") }

func waiting(t *model.Task) *Operation {
	return (&Operation{Running: t}).says("wait for the running task %s", t.Operation).causing(model.EffectInPlace, 0)
}

// identified leaves the number of nodes out of a step's id, because an autoscaler changes it.
func identified(op *Operation) *Operation {
	if op != nil && op.Running == nil {
		op.ID = Digest(op.Summary, op.Effect, op.Differences)
	}
	return op
}
