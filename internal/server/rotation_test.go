package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// The test sends a node's requests itself. Package node tests that the agent sends them.
func TestCARotation(t *testing.T) {
	t.Parallel()
	ctx, fleet, booted := t.Context(), sim.New(), make(chan bootstrap.Bootstrap, 1)
	defer fleet.Close()
	fleet.AddHost("h", sim.DefaultFacts(64, 1<<40, 1<<50))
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
	admin, active, absent := r.person(t), r.person(t), r.person(t)
	admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	image := filepath.Join(t.TempDir(), "node")
	check(t, os.WriteFile(image, archivetest.Kubernetes(t, []byte("root")), 0o600))
	for _, line := range []string{
		"host create --address h --driver sim", "image create " + image, "deployment enable-cluster-type -k KUBERNETES -i node",
		"subnet create -n net --portgroups vmnet --cidr 100.64.0.0/24 --gateway 100.64.0.1",
		"tenant create acme", "tenant set acme", "resource-ticket create -n gold -l vm\t10\tCOUNT",
		"project create -n web -r gold -p 50", "cluster create -p web -n demo -k KUBERNETES -c 0 --no-wait",
	} {
		admin.does("-n "+line, "")
	}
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
