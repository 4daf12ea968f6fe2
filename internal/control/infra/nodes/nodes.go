package nodes

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

var (
	// Plans holds the current plan of each node, by VM id. Plans contain private keys.
	Plans = store.NewCollection("plans", store.Schema[plan.Plan]{
		ID: func(p *plan.Plan) string { return p.NodeID },
	})

	// Reports holds the latest report of each node, by VM id.
	Reports = store.NewCollection("reports", store.Schema[plan.Report]{
		ID: func(r *plan.Report) string { return r.NodeID },
	})

	// Enrollments are the registrations of the nodes, by VM id.
	Enrollments = store.NewCollection("enrollments", store.Schema[plan.Enrollment]{
		ID: func(e *plan.Enrollment) string { return e.NodeID },
	})
)

const (
	// Organization marks the certificates of nodes, so that no other certificate of the CA
	// is accepted as one.
	Organization = "pleiad:nodes"
	// TokenTTL is the lifetime of a node's one-time token.
	TokenTTL = time.Hour
)

// Service serves the agents of nodes.
type Service struct {
	tasks.Base
	tasks.Writer
	// Trust returns the CAs of the installation.
	Trust func() (pki.Trust, error)
	// Passwords returns the passwords and tokens of a cluster.
	Passwords func(r store.Reader, clusterID string) ([]string, error)
	// FirstTokens signs the one-time tokens of nodes until FirstCA has been replaced.
	FirstCA     *pki.Authority
	FirstTokens *pki.Tokens
	Tracker     *Tracker
	Replicas    *reconcile.Runner
	Replica     string // id of this replica

	hashes planHashes
}

// tokens returns the key for one-time tokens, which changes with the CA.
func (s *Service) tokens() (*pki.Tokens, error) {
	trust, err := s.Trust()
	if err != nil {
		return nil, err
	}
	if trust.Current().Fingerprint() == s.FirstCA.Fingerprint() {
		return s.FirstTokens, nil
	}
	return pki.DeriveTokens(trust.Current().Pair().Key, s.Clock)
}

// Register gives a node its certificate. The token is valid for one key: if the answer was
// lost, the same request gets the same certificate. An expired token works only for a node
// whose certificate has expired too; see readmit.go.
func (s *Service) Register(ctx context.Context, token string, csrPEM []byte) (certificate, ca []byte, err error) {
	tokens, err := s.tokens()
	if err != nil {
		return nil, nil, err
	}
	claims, err := tokens.Verify(token, pki.AudienceNode)
	switch {
	case errors.Is(err, pki.ErrTokenExpired):
		return s.readmitByToken(ctx, token, csrPEM)
	case err != nil:
		return nil, nil, model.Errorf(model.CodeInvalidAuthToken, "the node's token is invalid: %v", err)
	}
	id := claims.Subject
	signed, ca, keyHash, err := s.sign(csrPEM, id)
	if err != nil {
		return nil, nil, err
	}
	err = s.Update(ctx, func(tx *store.Tx) error {
		v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		if err != nil {
			return err
		}
		if v.Deleting {
			return model.Errorf(model.CodeInvalidVMState, "VM %s is being deleted", id).With("id", id)
		}
		known, err := Enrollments.Get(tx, id)
		switch {
		case err == nil && known.KeyHash != keyHash:
			return model.Errorf(model.CodeInvalidRegistered, "the token of node %s was already used with another key", id).With("id", id)
		case err == nil:
			signed = known.Certificate
			return nil
		case !errors.Is(err, store.ErrNotFound):
			return err
		}
		return Enrollments.Put(tx, &plan.Enrollment{NodeID: id, KeyHash: keyHash, Certificate: signed, Time: s.Now()})
	})
	if err != nil {
		return nil, nil, err
	}
	s.Tracker.Heard(id, s.Now())
	s.Log.Info("node registered", "node", id)
	return signed, ca, nil
}

// sign issues a certificate for a node id, and also returns the CAs and the hash of its public key.
func (s *Service) sign(csrPEM []byte, id string) (certificate, ca []byte, keyHash string, err error) {
	trust, err := s.Trust()
	if err != nil {
		return nil, nil, "", err
	}
	signed, err := trust.Newest().SignRequest(csrPEM, pki.Leaf{
		CommonName: id, Organization: []string{Organization}, Client: true,
	}, s.Clock(), rand.Reader)
	if err != nil {
		return nil, nil, "", model.Errorf(model.CodeInvalidEntity, "csr: %v", err)
	}
	parsed, err := pki.ParseCertificate(signed)
	if err != nil {
		return nil, nil, "", err
	}
	return signed, trust.Bundle(), pki.Fingerprint(parsed.RawSubjectPublicKeyInfo), nil
}

// Renew issues a new certificate to a node that authenticated with its current one. It
// recreates the enrollment if a restore from backup lost it.
func (s *Service) Renew(ctx context.Context, id string, csrPEM []byte) (certificate, ca []byte, err error) {
	if err := s.Replicas.Current(ctx); err != nil { // stale CAs would undo the node's part of a rotation
		return nil, nil, err
	}
	signed, ca, keyHash, err := s.sign(csrPEM, id)
	if err != nil {
		return nil, nil, err
	}
	err = s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound); err != nil {
			return err
		}
		known, err := Enrollments.Get(tx, id)
		if err == nil && known.KeyHash != keyHash { // a forged certificate must not outlast the rotation of its CA
			return model.Errorf(model.CodeInvalidRegistered, "node %s is registered with another key", id).With("id", id)
		}
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		return Enrollments.Put(tx, &plan.Enrollment{NodeID: id, KeyHash: keyHash, Certificate: signed, Time: s.Now()})
	})
	if err != nil {
		return nil, nil, err
	}
	return signed, ca, nil
}

// Plan returns the node's plan as soon as its hash differs from the given one, or nil if
// that does not happen within wait.
func (s *Service) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	if err := s.Heartbeat(ctx, id); err != nil {
		return nil, err
	}
	lost := s.Replicas.Lost()
	request := ctx
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	changed := make(chan struct{}, 1)
	defer s.FollowPlan(id, func() { // before reading the plan, so that no change is missed
		select {
		case changed <- struct{}{}:
		default:
		}
	})()
	for current := false; ; {
		if _, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound); err != nil {
			return nil, err
		}
		p, err := Plans.Get(s.Store, id)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && s.hashes.of(p) != hash {
			if current || !s.Replicas.Shared() {
				return p, nil
			}
			// The node may have a newer plan from another replica, and must not revert to an older one.
			if err := s.Replicas.Current(request); err != nil {
				return nil, err
			}
			current = true
			continue
		}
		current = false
		select {
		case <-changed:
		case <-lost:
			return nil, reconcile.OutOfContact() // the node should ask another replica
		case <-ctx.Done():
			return nil, nil
		}
	}
}

// PlanHash returns the hash of a node's plan, or "" if it has none.
func (s *Service) PlanHash(id string) (string, error) {
	if err := s.Replicas.InContact(); err != nil {
		return "", err
	}
	p, err := Plans.Get(s.Store, id)
	if err != nil {
		return "", store.IgnoreNotFound(err)
	}
	return s.hashes.of(p), nil
}

// FollowPlan calls changed, which must not block, whenever PlanHash may have another result.
func (s *Service) FollowPlan(id string, changed func()) (stop func()) {
	return s.Tracker.follow(id, changed)
}

// Report records what a node reports.
func (s *Service) Report(ctx context.Context, id string, r plan.Report) error {
	if err := s.Heartbeat(ctx, id); err != nil {
		return err
	}
	r = bounded(r)
	r.NodeID = id
	return s.Update(ctx, func(tx *store.Tx) error {
		v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		if err != nil {
			return err
		}
		if v.Deleting {
			return nil
		}
		was, err := Reports.Get(tx, id)
		if store.IgnoreNotFound(err) != nil || err == nil && r.Before(was) {
			return store.IgnoreNotFound(err)
		}
		if err := s.redact(&r, v); err != nil {
			return err
		}
		return Reports.Put(tx, &r)
	})
}

// redact removes the cluster's secrets from a report's errors and logs, because viewers can read those.
func (s *Service) redact(r *plan.Report, v *model.VM) error {
	if !r.HasExcerpts() {
		return nil
	}
	secrets, err := s.Passwords(s.Store, v.ClusterID)
	if err != nil {
		return err
	}
	p, err := Plans.Get(s.Store, v.ID)
	if err == nil {
		secrets = append(secrets, p.Secrets()...)
	}
	r.Redact(secrets)
	return store.IgnoreNotFound(err)
}

// Heartbeat records that a node is alive.
func (s *Service) Heartbeat(ctx context.Context, id string) error {
	if err := s.Replicas.InContact(); err != nil {
		return err // the heartbeat would not reach the other replicas
	}
	if _, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound); err != nil {
		// A node gives up when told that it does not exist, so rule out a stale cache.
		if err := s.Replicas.Current(ctx); err != nil {
			return err
		}
		if _, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound); err != nil {
			return err
		}
	}
	s.Tracker.Heard(id, s.Now())
	return nil
}

// ExcuseSilence measures the silence of all nodes from now, because the server has turned some away.
func (s *Service) ExcuseSilence() { s.Tracker.restart(s.Now()) }

// ControllerURLs returns the servers that a node can use, the preferred ones first.
func (s *Service) ControllerURLs(nodeID string) []string { return s.Replicas.URLs(nodeID) }

// UserData returns the user data that tells a node its identity and its controllers.
func (s *Service) UserData(v *model.VM) ([]byte, error) {
	tokens, err := s.tokens()
	if err != nil {
		return nil, err
	}
	token, err := tokens.Sign(pki.Claims{
		Subject: v.ID, Audience: pki.AudienceNode, ID: tasks.NewID(), Expires: s.Clock().Add(TokenTTL),
	})
	if err != nil {
		return nil, fmt.Errorf("token for node %s: %w", v.ID, err)
	}
	trust, err := s.Trust()
	if err != nil {
		return nil, err
	}
	return bootstrap.UserData(bootstrap.Bootstrap{
		NodeID: v.ID, Hostname: v.Name, ControllerURLs: s.ControllerURLs(v.ID),
		CA: string(trust.Current().Certificate()), Token: token, Network: v.Networks,
	})
}

// Forget removes all records of a node.
func Forget(tx *store.Tx, id string) error {
	return errors.Join(
		store.IgnoreNotFound(Plans.Delete(tx, id)),
		store.IgnoreNotFound(Reports.Delete(tx, id)),
		store.IgnoreNotFound(Enrollments.Delete(tx, id)),
		store.IgnoreNotFound(PastWork.Delete(tx, id)),
	)
}
