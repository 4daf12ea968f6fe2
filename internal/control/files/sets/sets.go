// Package sets plans and applies sets of files.
//
// Both repeat one move: compare an object with its document, and send the request that package objects chooses to
// the API, with the user's rights. A plan sends all requests to an API on a fork of the store, so it meets every
// refusal that the real one would give. An apply sends one request for each call of [Service.Step], and only if
// the plan has shown it. The server keeps no plans, so any replica can continue after an interruption.
package sets

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/files/drift"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/rehearsal"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Service plans and applies files for users.
type Service struct {
	deployment.Types
	tasks.Writer
	Hosts drift.Inspector
}

// User is the API as the caller can use it.
type User interface {
	// Require returns an error unless the user has a permission on an object.
	Require(policy.Permission, model.Entity) error
	// Send carries out a request as if the user had sent it.
	Send(context.Context, objects.Request) (*model.Task, error)
	// Rehearse returns the same user in a fork of the store.
	Rehearse(context.Context) (User, *rehearsal.World, error)
}

func (s *Service) view(u User) objects.View { return objects.View{Types: s.Types, Require: u.Require} }

// Export describes objects as files.
func (s *Service) Export(u User, selection objects.Selection) (model.FileExport, error) {
	return s.view(u).Export(selection)
}

// MaxDocument limits the characters of a document. It has room for the kind in an image's manifest.
const MaxDocument = 512 << 10

// read returns the document also if it is invalid, as long as it has a kind.
func read(text string) (manifest.Document, error) {
	d, err := manifest.Decode(text)
	if err != nil {
		return nil, err
	}
	return d, manifest.Validate(d)
}

// target is a document with what the store has about it.
type target struct {
	*objects.State
	document manifest.Document
	// record is empty unless the object has been applied before.
	record applied.Record
	// effective also has empty values for what has left the document since then.
	effective manifest.Document
}

// locate finds the object of a document. id is the object's, if it is known.
func locate(v objects.View, d manifest.Document, id string) (_ *target, err error) {
	t, stored := &target{document: d, effective: d}, recordOf(v.Store, d.Key())
	if t.State, err = v.Locate(d, cmp.Or(id, stored.Object.ID)); err != nil {
		return nil, err
	}
	if t.Exists() && stored.Object == t.Entity {
		t.record = stored
	}
	return t, nil
}

// compare compares the object with its document, whose result of manifest.Public is given.
func (t *target) compare(public string) error {
	if t.record.Document != "" && t.record.Document != public {
		earlier, err := t.record.Decode()
		if err != nil {
			return err
		}
		t.effective = manifest.Clone(t.document)
		manifest.ClearRemoved(t.effective, earlier)
	}
	return t.Compare(t.effective)
}

// manages reports whether the user may say what an object should be. Others can only compare it.
func manages(v objects.View, e model.Entity) bool {
	return v.May(policy.Change, e) || v.May(policy.Grant, e)
}
