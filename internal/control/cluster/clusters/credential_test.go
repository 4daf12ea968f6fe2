package clusters_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestClusterCredentials(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	issue := func(glass *model.BreakGlassSpec) model.ClusterCredential {
		t.Helper()
		c, err := s.Clusters.IssueCredential(ctx, id, model.ClusterUser{Caller: model.Caller{Subject: "ada"}, Role: model.RoleOwner, BreakGlass: glass})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	checkCertificate := func(c model.ClusterCredential, name string, lifetime time.Duration) {
		t.Helper()
		pair, err := tls.X509KeyPair([]byte(c.Certificate), []byte(c.Key))
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(c.CA))
		_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: pair.Leaf.NotAfter, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		if got := pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore) - pki.Skew; err != nil || got != lifetime || pair.Leaf.Subject.CommonName != name {
			t.Errorf("got %s for %s, %v; want %s for %s", pair.Leaf.Subject, got, err, name, lifetime)
		}
	}
	token := issue(nil).Token
	if _, err := s.Accounts.Auth.Authenticate(ctx, token); token == "" || err == nil {
		t.Errorf("got token %q, %v; want a token that Pleiad's API refuses", token, err)
	}
	checkCertificate(issue(&model.BreakGlassSpec{}), "break-glass:ada", time.Hour)
	checkCertificate(issue(&model.BreakGlassSpec{TTLSeconds: 90}), "break-glass:ada", 90*time.Second)

	// A cluster from an earlier version is hardened only on request.
	node := controltest.ListNodes(w, id)[0].ID
	w.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		vm, vmErr := store.VMs.Get(tx, node)
		if err := errors.Join(err, vmErr); err != nil {
			return err
		}
		cl.Hardened, vm.Hardened = false, false
		return errors.Join(store.Clusters.Put(tx, cl), store.VMs.Put(tx, vm))
	})
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(w.NewImage(s, "newer", controltest.NewerVersion))))
	checkCertificate(issue(nil), "pleiad:ada", time.Minute)
	again := w.NewImage(s, "again", controltest.NewerVersion)
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: again, Harden: true}))
	if issue(nil).Token == "" {
		t.Error("got a certificate for a hardened cluster, want a token")
	}
}
