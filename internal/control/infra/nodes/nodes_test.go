package nodes_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func newCSR(t *testing.T) []byte {
	t.Helper()
	csr, _, err := pki.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	return csr
}

func TestTokensOfNodesEndWithTheCA(t *testing.T) {
	t.Parallel()
	w, s, boot := controltest.StartSilentNode(t)
	csr := newCSR(t)
	w.Done(s.Authority.StartRotation(t.Context()))
	if _, _, err := s.Register(t.Context(), boot.Token, csr); err != nil {
		t.Fatalf("during the rotation: got %v, want a certificate", err)
	}
	w.Done(s.Authority.FinishRotation(t.Context(), model.CAFinishOperation{Force: true}))
	_, _, err := s.Register(t.Context(), boot.Token, csr)
	controltest.Refused(t, err, model.CodeInvalidAuthToken)
}

func TestRegister(t *testing.T) {
	t.Parallel()
	w, s, boot := controltest.StartSilentNode(t)
	ctx := context.Background()
	csr := newCSR(t)

	user, err := w.ID.Tokens.Sign(pki.Claims{Subject: boot.NodeID, Audience: pki.AudienceUser, ID: "1", Expires: w.Clock.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := w.ID.Tokens.Sign(pki.Claims{Subject: "nobody", Audience: pki.AudienceNode, ID: "1", Expires: w.Clock.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		token string
		csr   []byte
		code  model.Code
	}{
		"garbage request": {boot.Token, []byte("hello"), model.CodeInvalidEntity},
		"no request":      {boot.Token, nil, model.CodeInvalidEntity},
		"garbage token":   {"hello", csr, model.CodeInvalidAuthToken},
		"a user's token":  {user, csr, model.CodeInvalidAuthToken},
		"no such VM":      {stranger, csr, model.CodeVMNotFound},
	} {
		_, _, err := s.Register(ctx, c.token, c.csr)
		if e := model.AsError(err); err == nil || e.Code != c.code {
			t.Errorf("%s: got %v, want %s", name, err, c.code)
		}
	}
	if _, err := nodes.Enrollments.Get(w.Store, boot.NodeID); err == nil {
		t.Fatal("a refused registration was recorded")
	}

	cert, ca, err := s.Register(ctx, boot.Token, csr)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := pki.ParseCertificate(cert)
	if err != nil {
		t.Fatal(err)
	}
	if leaf.Subject.CommonName != boot.NodeID || leaf.Subject.Organization[0] != nodes.Organization || !bytes.Equal(ca, w.ID.CA.Certificate()) {
		t.Errorf("got subject %v, want node %s in %s, with the installation's CA", leaf.Subject, boot.NodeID, nodes.Organization)
	}
	again, _, err := s.Register(ctx, boot.Token, csr)
	if err != nil || !bytes.Equal(again, cert) {
		t.Errorf("repeated registration: want the same certificate (error: %v)", err)
	}
	_, _, err = s.Register(ctx, boot.Token, newCSR(t))
	controltest.Refused(t, err, model.CodeInvalidRegistered)

	_, _, err = s.Nodes.Renew(ctx, boot.NodeID, newCSR(t))
	controltest.Refused(t, err, model.CodeInvalidRegistered)
	renewed, _, err := s.Nodes.Renew(ctx, boot.NodeID, csr)
	if err != nil || bytes.Equal(renewed, cert) {
		t.Errorf("renewal: want a new certificate (error: %v)", err)
	}
	_, _, err = s.Nodes.Renew(ctx, "nobody", csr)
	controltest.Refused(t, err, model.CodeVMNotFound)

	// Simulate restoring a backup that predates the registration.
	w.Update(func(tx *store.Tx) error { return nodes.Enrollments.Delete(tx, boot.NodeID) })
	if _, _, err := s.Nodes.Renew(ctx, boot.NodeID, csr); err != nil {
		t.Errorf("renewal of a node whose registration was lost: %v", err)
	}
	_, _, err = s.Register(ctx, boot.Token, newCSR(t))
	controltest.Refused(t, err, model.CodeInvalidRegistered)

	w.Clock.Advance(nodes.TokenTTL + time.Minute)
	_, _, err = s.Register(ctx, boot.Token, csr)
	controltest.Refused(t, err, model.CodeExpiredAuthToken)
}

func TestNodeCallsDuringVMDeletion(t *testing.T) {
	t.Parallel()
	w, s, boot := controltest.StartSilentNode(t)
	ctx := context.Background()
	csr := newCSR(t)
	if _, _, err := s.Register(ctx, boot.Token, csr); err != nil {
		t.Fatal(err)
	}
	w.Fleet.Host("h1").SetDown(true) // blocks the deletion
	v, err := store.VMs.Get(w.Store, boot.NodeID)
	if err != nil {
		t.Fatal(err)
	}
	task, err := s.Clusters.DeleteCluster(ctx, v.ClusterID)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.VMs, "the VM's deletion to start", func() bool {
		v, err := store.VMs.Get(w.Store, boot.NodeID)
		return err == nil && v.Deleting
	})
	_, _, err = s.Register(ctx, boot.Token, csr)
	controltest.Refused(t, err, model.CodeInvalidVMState)
	if err := s.Report(ctx, boot.NodeID, plan.Report{}); err != nil {
		t.Errorf("report during deletion: got %v, want no error", err)
	}
	if _, err := nodes.Reports.Get(w.Store, boot.NodeID); err == nil {
		t.Error("the report was stored, want it ignored")
	}
	w.Fleet.Host("h1").SetDown(false)
	w.Done(task, nil)
	_, _, err = s.Register(ctx, boot.Token, csr)
	controltest.Refused(t, err, model.CodeVMNotFound)
	_, err = s.Plan(ctx, boot.NodeID, "", time.Minute)
	controltest.Refused(t, err, model.CodeVMNotFound)
	controltest.Refused(t, s.Report(ctx, boot.NodeID, plan.Report{}), model.CodeVMNotFound)
	controltest.Refused(t, s.Nodes.Heartbeat(ctx, boot.NodeID), model.CodeVMNotFound)
	w.AuditHosts()
}

// Plan blocks until the node's plan differs from the one it already has.
func TestPlanIsPolled(t *testing.T) {
	t.Parallel()
	w, s, boot := controltest.StartSilentNode(t)
	ctx := context.Background()
	p, err := s.Plan(ctx, boot.NodeID, "", controltest.Timeout)
	if err != nil || p == nil || p.NodeID != boot.NodeID {
		t.Fatalf("got plan %v, %v; want one for node %s", p, err, boot.NodeID)
	}
	if same, err := s.Plan(ctx, boot.NodeID, p.Hash(), time.Millisecond); err != nil || same != nil {
		t.Errorf("polling with the current hash: got %v, %v; want no plan", same, err)
	}
	type answer struct {
		plan *plan.Plan
		err  error
	}
	answers := make(chan answer)
	go func() {
		next, err := s.Plan(ctx, boot.NodeID, p.Hash(), controltest.Timeout)
		answers <- answer{next, err}
	}()
	// The report makes the kind extend the node's plan.
	r := plan.Report{PlanHash: p.Hash()}
	for _, step := range p.Steps {
		r.Results = append(r.Results, plan.StepResult{ID: step.ID, Hash: step.Hash(), State: plan.StepDone, Attempts: 1})
	}
	if err := s.Report(ctx, boot.NodeID, r); err != nil {
		t.Fatal(err)
	}
	v, err := store.VMs.Get(w.Store, boot.NodeID)
	if err != nil {
		t.Fatal(err)
	}
	task, err := s.Clusters.DeleteCluster(ctx, v.ClusterID)
	if a := <-answers; a.plan == nil && a.err == nil || a.plan != nil && a.plan.Hash() == p.Hash() {
		t.Errorf("got %+v from the pending poll, want a new plan or an error", a)
	}
	w.Done(task, err)
}
