package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// stuck is a node.Runner whose programs never end. It calls planned when one starts, which
// shows that the agent has got its plan.
type stuck struct{ planned context.CancelFunc }

func (s stuck) Run(ctx context.Context, _ node.Cmd) (node.Output, error) {
	s.planned()
	<-ctx.Done()
	return node.Output{}, ctx.Err()
}

// sleeper is a registered node of a real server, whose agent is not running.
type sleeper struct {
	t          *testing.T
	controller *control.Controller
	admin      *person
	boot       bootstrap.Bootstrap
	csr, key   []byte
}

func newSleeper(t *testing.T) *sleeper {
	t.Helper()
	s, fleet, booted := &sleeper{t: t}, sim.New(), make(chan []byte, 1)
	t.Cleanup(fleet.Close)
	fleet.Agent = func(ctx context.Context, _ string, spec hypervisor.VMSpec) {
		select {
		case booted <- spec.UserData:
		case <-ctx.Done():
		}
	}
	r := startWith(t, fleet, Options{Advertise: []string{"127.0.0.1"}, Started: func(c *control.Controller) { s.controller = c }})
	s.admin = r.createCluster(t, fleet)
	var err error
	s.boot, err = bootstrap.ParseUserData(<-booted)
	check(t, err)
	s.boot.Network = nil // the agent would wait for the VM's network card
	s.csr, s.key, err = pki.NewRequest()
	check(t, err)
	_, _, err = s.controller.Nodes.Register(t.Context(), s.boot.Token, s.csr)
	check(t, err)
	return s
}

// expired returns a certificate of the newest CA that has just expired, and that CA.
func (s *sleeper) expired() ([]byte, *pki.Authority) {
	s.t.Helper()
	trust, err := s.controller.Nodes.Trust()
	check(s.t, err)
	leaf := pki.Leaf{CommonName: s.boot.NodeID, Organization: []string{nodes.Organization}, Client: true, Validity: time.Second}
	certificate, err := trust.Newest().SignRequest(s.csr, leaf, time.Now().Add(-time.Minute), rand.Reader)
	check(s.t, err)
	return certificate, trust.Newest()
}

// wake starts the real agent with an expired certificate, and waits until it works on its plan.
func (s *sleeper) wake() {
	s.t.Helper()
	root := s.t.TempDir()
	certificate, ca := s.expired()
	document, err := json.Marshal(s.boot)
	check(s.t, err)
	for name, content := range map[string][]byte{
		bootstrap.Path: document, "/var/lib/pleiad/node.key": s.key,
		"/var/lib/pleiad/node.crt": certificate, "/var/lib/pleiad/ca.crt": ca.Certificate(),
	} {
		check(s.t, os.MkdirAll(filepath.Dir(root+name), 0o700))
		check(s.t, os.WriteFile(root+name, content, 0o600))
	}
	limited, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	ctx, planned := context.WithCancel(limited)
	defer planned()
	check(s.t, node.Run(ctx, node.Options{Root: root, Runner: stuck{planned}, Log: slog.New(slog.NewTextHandler(s.t.Output(), nil))}))
	if limited.Err() != nil {
		s.t.Fatal("the agent got no plan, want it to get a new certificate and then its plan")
	}
}

func TestExpiredNodeIsReadmitted(t *testing.T) {
	t.Parallel()
	s := newSleeper(t)
	certificate, ca := s.expired()
	pair, err := tls.X509KeyPair(certificate, s.key)
	check(t, err)
	client, err := node.NewClient(s.boot, nil)
	check(t, err)
	defer client.Close()
	client.Use(pair, ca.Pool())
	if _, err := client.Plan(t.Context(), "", 0); err == nil {
		t.Error("an expired certificate got a plan, want it refused")
	}
	if _, err := client.Renew(t.Context(), wire.RenewRequest{CSR: string(s.csr)}); err == nil {
		t.Error("an expired certificate passed the handshake, want it refused")
	}
	if _, err := nodeFromCertificate(pair.Leaf); err == nil {
		t.Error("an expired certificate identifies a node on an open connection, want it refused")
	}

	// The node followed a rotation before it stopped, so its token and first CA are worthless.
	s.admin.does("ca start-rotation", "")
	s.admin.does("-n ca finish-rotation --force", "")
	s.wake()
}
