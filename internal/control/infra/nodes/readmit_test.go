package nodes_test

import (
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestReadmission(t *testing.T) {
	t.Parallel()
	w, s, boot := controltest.StartSilentNode(t)
	ctx, csr := t.Context(), newCSR(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	shortLived := func(ca *pki.Authority, id, organization string, csr []byte) []byte {
		t.Helper()
		leaf := pki.Leaf{CommonName: id, Organization: []string{organization}, Client: true, Validity: time.Minute}
		certificate, err := ca.SignRequest(csr, leaf, w.Clock.Now(), rand.Reader)
		check(err)
		return certificate
	}
	foreign, err := pki.NewAuthority("Pleiad", time.Hour, w.Clock.Now(), rand.Reader)
	check(err)
	expired, otherKey := shortLived(w.ID.CA, boot.NodeID, nodes.Organization, csr), newCSR(t)
	refusals := map[string]struct {
		certificate, csr []byte
		want             model.Code
	}{
		"another key":              {expired, otherKey, model.CodeInvalidRegistered},
		"forged for another key":   {shortLived(w.ID.CA, boot.NodeID, nodes.Organization, otherKey), otherKey, model.CodeInvalidRegistered},
		"another CA":               {shortLived(foreign, boot.NodeID, nodes.Organization, csr), csr, model.CodeInvalidAuthToken},
		"not a node's certificate": {shortLived(w.ID.CA, boot.NodeID, "others", csr), csr, model.CodeInvalidAuthToken},
		"no such VM":               {shortLived(w.ID.CA, "nobody", nodes.Organization, csr), csr, model.CodeVMNotFound},
		"garbage certificate":      {[]byte("hello"), csr, model.CodeInvalidEntity},
		"garbage request":          {expired, []byte("hello"), model.CodeInvalidEntity},
	}
	// both requests a certificate as current and as older agents do.
	both := func(csr []byte) (byCertificate, byToken error) {
		_, _, byCertificate = s.Nodes.Readmit(ctx, expired, csr)
		_, _, byToken = s.Register(ctx, boot.Token, csr)
		return byCertificate, byToken
	}

	_, _, err = s.Nodes.Readmit(ctx, expired, csr)
	_ = controltest.Refused(t, err, model.CodeInvalidRegistered) // the node has never registered
	_, _, err = s.Register(ctx, boot.Token, csr)
	check(err)
	w.Update(func(tx *store.Tx) error {
		e, err := nodes.Enrollments.Get(tx, boot.NodeID)
		check(err)
		e.Certificate = expired
		return nodes.Enrollments.Put(tx, e)
	})
	w.Clock.Advance(nodes.TokenTTL + time.Minute)
	for name, c := range refusals {
		if _, _, err := s.Nodes.Readmit(ctx, c.certificate, c.csr); err == nil || model.AsError(err).Code != c.want {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
	_, byToken := both(otherKey)
	_ = controltest.Refused(t, byToken, model.CodeExpiredAuthToken)

	w.Done(s.Authority.StartRotation(ctx))
	byCertificate, byToken := both(csr)
	check(errors.Join(byCertificate, byToken))
	ofNextCA, _, err := s.Nodes.Readmit(ctx, expired, csr)
	check(err)

	w.Done(s.Authority.FinishRotation(ctx, model.CAFinishOperation{Force: true}))
	byCertificate, byToken = both(csr)
	_ = controltest.Refused(t, byCertificate, model.CodeInvalidAuthToken)
	_ = controltest.Refused(t, byToken, model.CodeInvalidAuthToken)
	_, _, err = s.Nodes.Readmit(ctx, ofNextCA, csr)
	check(err)

	w.Fleet.Host("h1").SetDown(true) // blocks the deletion
	v, err := store.VMs.Get(w.Store, boot.NodeID)
	check(err)
	_, err = s.Clusters.DeleteCluster(ctx, v.ClusterID)
	check(err)
	controltest.Await(w, store.VMs, "the VM's deletion to start", func() bool {
		v, err := store.VMs.Get(w.Store, boot.NodeID)
		return err == nil && v.Deleting
	})
	_, _, err = s.Nodes.Readmit(ctx, ofNextCA, csr)
	_ = controltest.Refused(t, err, model.CodeInvalidVMState)
}
