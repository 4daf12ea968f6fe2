package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// The test sends a node's requests itself. Package node tests that the agent sends them.
func TestCARotation(t *testing.T) {
	t.Parallel()
	ctx, fleet, booted := t.Context(), sim.New(), make(chan bootstrap.Bootstrap, 1)
	defer fleet.Close()
	fleet.Agent = func(ctx context.Context, _ string, spec hypervisor.VMSpec) {
		b, err := bootstrap.ParseUserData(spec.UserData)
		if err != nil {
			t.Error(err)
		}
		select {
		case booted <- b:
		case <-ctx.Done():
		}
	}
	r := startWith(t, fleet, Options{Advertise: []string{"127.0.0.1"}})
	admin, active, absent := r.createCluster(t, fleet), r.person(t), r.person(t)
	boot := <-booted
	csr, key, err := pki.NewRequest()
	check(t, err)
	connect := func() *node.Client {
		c, err := node.NewClient(boot, nil)
		check(t, err)
		t.Cleanup(c.Close)
		return c
	}
	connectWith := func(cred wire.Credentials, err error) *node.Client {
		t.Helper()
		check(t, err)
		certificate, err := tls.X509KeyPair([]byte(cred.Certificate), key)
		check(t, err)
		c, roots := connect(), x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(cred.CA))
		c.Use(certificate, roots)
		return c
	}
	beat := func(c *node.Client, saved ...string) []string {
		t.Helper()
		answer, err := c.Heartbeat(ctx, wire.Heartbeat{NodeID: boot.NodeID, CAs: saved})
		check(t, err)
		return answer.CAs
	}
	old := connectWith(connect().Register(ctx, wire.RegisterRequest{Token: boot.Token, CSR: string(csr)}))

	admin.cannot("ca finish-rotation", "no rotation")
	admin.does("ca start-rotation", "Pending nodes: +demo-master-0")
	admin.cannot("ca start-rotation", "already started")
	active.does("auth show", "")
	both := beat(old, r.fingerprint)
	renewed := connectWith(old.Renew(ctx, wire.RenewRequest{CSR: string(csr)}))
	admin.cannot("ca finish-rotation", "missing on 1 node")
	beat(renewed, both...)
	admin.does("ca finish-rotation", "^SHA-256: +"+both[1]+"\n$")

	renewed.Close() // the next request needs a new handshake
	if got := beat(renewed); !slices.Equal(got, both[1:]) {
		t.Errorf("got CAs %v, want only the new one", got)
	}
	if _, err := old.Heartbeat(ctx, wire.Heartbeat{NodeID: boot.NodeID}); err == nil {
		t.Error("an open connection with a certificate of the old CA is still accepted")
	}
	active.does("auth show", "")
	active.does("target show -o json", both[1])
	absent.cannot("auth show", "CA")
	check(t, r.stop())
	again := start(t, Options{DataDir: r.dir})
	if _, err := again.client(t).Tenants.List(ctx); err != nil || again.fingerprint != both[1] {
		t.Errorf("after a restart: got CA %s, %v; want the new one", again.fingerprint, err)
	}
}
