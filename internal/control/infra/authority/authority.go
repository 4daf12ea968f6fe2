// Package authority replaces the CA of the installation in two steps. The start adds a
// successor, which nodes and clients learn over connections that the current CA still
// protects. The finish drops the current CA, once all nodes have confirmed its successor.
package authority

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// record holds a pki.Trust. There is none before the first rotation.
type record struct {
	ID    string     `json:"id"`
	Pairs []pki.Pair `json:"pairs"`
}

const recordID = "installation"

var records = store.NewCollection("authorities", store.Schema[record]{ID: func(r *record) string { return r.ID }})

// Source reads the CAs of the installation. It is safe for concurrent use.
type Source struct {
	Store store.Reader
	// First is the CA that the installation was created with.
	First *pki.Authority

	parsed atomic.Pointer[parsed]
}

type parsed struct {
	from  *record
	trust pki.Trust
}

// Trust returns the CAs that are accepted now.
func (s *Source) Trust() (pki.Trust, error) { return s.read(s.Store) }

func (s *Source) read(from store.Reader) (trust pki.Trust, err error) {
	r, err := records.Get(from, recordID)
	if err != nil {
		return pki.Trust{s.First}, store.IgnoreNotFound(err)
	}
	if p := s.parsed.Load(); p != nil && p.from == r {
		return p.trust, nil
	}
	for _, pair := range r.Pairs {
		a, err := pki.LoadAuthority(pair)
		if err != nil {
			return nil, err
		}
		trust = append(trust, a)
	}
	s.parsed.Store(&parsed{r, trust})
	return trust, nil
}

// Service rotates the CA.
type Service struct {
	tasks.Base
	tasks.Writer
	Source *Source
}

// Trust returns the CAs that are accepted now.
func (s *Service) Trust() (pki.Trust, error) { return s.Source.Trust() }

// Status returns the CAs, and the nodes that a rotation is waiting for.
func (s *Service) Status(context.Context) (model.CAStatus, error) {
	trust, err := s.Trust()
	if err != nil {
		return model.CAStatus{}, err
	}
	status := model.CAStatus{Fingerprint: trust.Current().Fingerprint()}
	if len(trust) > 1 {
		status.NextFingerprint = trust.Newest().Fingerprint()
		status.PendingNodes, err = s.pending(trust)
	}
	return status, err
}

func (s *Service) pending(trust pki.Trust) (names []string, err error) {
	next := trust.Newest().Fingerprint()
	all, _, err := store.VMs.List(s.Store, store.Query{})
	for _, v := range all {
		if e, err := nodes.Enrollments.Get(s.Store, v.ID); v.IsNode() && !v.Deleting && (err != nil || e.ConfirmedCA != next) {
			names = append(names, v.Name+" ("+v.ID+")")
		}
	}
	return names, err
}

// Awaits reports whether a rotation waits for a node to confirm the next CA.
func (s *Service) Awaits(nodeID string) bool {
	trust, err := s.Trust()
	if err != nil || len(trust) == 1 {
		return false
	}
	e, err := nodes.Enrollments.Get(s.Store, nodeID)
	return err != nil || e.ConfirmedCA != trust.Newest().Fingerprint()
}

// Confirm records that a node has saved the next CA, if that is among the given fingerprints.
func (s *Service) Confirm(ctx context.Context, nodeID string, saved []string) error {
	trust, err := s.Trust()
	if err != nil || len(trust) == 1 {
		return err
	}
	next := trust.Newest().Fingerprint()
	if e, err := nodes.Enrollments.Get(s.Store, nodeID); err != nil || e.ConfirmedCA == next || !slices.Contains(saved, next) {
		return store.IgnoreNotFound(err)
	}
	return s.Update(ctx, func(tx *store.Tx) error {
		e, err := nodes.Enrollments.Get(tx, nodeID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		e.ConfirmedCA = next
		return nodes.Enrollments.Put(tx, e)
	})
}

// StartRotation adds the next CA.
func (s *Service) StartRotation(ctx context.Context) (*model.Task, error) {
	next, err := pki.NewAuthority("Pleiad", pki.AuthorityValidity, s.Clock(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return s.change(ctx, "START_CA_ROTATION", func(_ *store.Tx, trust pki.Trust) ([]pki.Pair, error) {
		if len(trust) > 1 {
			return nil, model.Errorf(model.CodeStateError, "a rotation of the CA has already started").
				WithAction("finish it first with 'pleiad ca finish-rotation'")
		}
		return []pki.Pair{trust.Current().Pair(), next.Pair()}, nil
	})
}

// FinishRotation makes the next CA the only one.
func (s *Service) FinishRotation(ctx context.Context, op model.CAFinishOperation) (*model.Task, error) {
	return s.change(ctx, "FINISH_CA_ROTATION", func(tx *store.Tx, trust pki.Trust) ([]pki.Pair, error) {
		if len(trust) == 1 {
			return nil, model.Errorf(model.CodeStateError, "no rotation of the CA has started").
				WithAction("start one with 'pleiad ca start-rotation'")
		}
		// Counting makes the commit conflict with a new node, which would boot with the old CA.
		if _, err := store.VMs.Count(tx, store.Query{}); err != nil {
			return nil, err
		}
		pending, err := s.pending(trust)
		if len(pending) > 0 && !op.Force {
			err = model.Errorf(model.CodeStateError, "the next CA is missing on %s, such as %s", model.Count(len(pending), "node"), pending[0]).
				WithAction("wait a minute; start nodes that are stopped, and upgrade clusters whose image is older than this feature")
		}
		return []pki.Pair{trust.Newest().Pair()}, err
	})
}

func (s *Service) change(ctx context.Context, operation string, change func(*store.Tx, pki.Trust) ([]pki.Pair, error)) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: recordID, Kind: "ca"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		trust, err := s.Source.read(tx)
		if err != nil {
			return err
		}
		pairs, err := change(tx, trust)
		if err != nil {
			return err
		}
		return errors.Join(records.Put(tx, &record{recordID, pairs}), store.Tasks.Put(tx, task))
	})
}
