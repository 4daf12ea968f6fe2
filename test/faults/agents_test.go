package faults

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// agents connects simulated nodes to their servers with the real agent's client, over mutual
// TLS.
type agents struct {
	mu      sync.Mutex
	byNode  map[string]*agent
	byToken map[string]*agent
}

// agent holds a node's client and key.
type agent struct {
	client   *node.Client
	csr, key []byte
}

func newAgents() (*agents, *simnode.Nodes) {
	a := &agents{byNode: map[string]*agent{}, byToken: map[string]*agent{}}
	return a, &simnode.Nodes{
		Boot: a.boot,
		Dial: func(context.Context) (simnode.Controller, error) { return a, nil },
	}
}

func (a *agents) boot(_ context.Context, b bootstrap.Bootstrap) {
	client, err := node.NewClient(b, nil)
	if err != nil {
		return // the cluster will report the node as silent
	}
	csr, key, err := pki.NewRequest()
	if err != nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byNode[b.NodeID] == nil {
		n := &agent{client, csr, key}
		a.byNode[b.NodeID], a.byToken[b.Token] = n, n
	}
}

func (a *agents) lookup(m map[string]*agent, name string) (*agent, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := m[name]; n != nil {
		return n, nil
	}
	return nil, errors.New("the node has not booted")
}

func (a *agents) Register(ctx context.Context, token string, _ []byte) (certificate, ca []byte, err error) {
	n, err := a.lookup(a.byToken, token)
	if err != nil {
		return nil, nil, err
	}
	cred, err := n.client.Register(ctx, wire.RegisterRequest{Token: token, CSR: string(n.csr)})
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair([]byte(cred.Certificate), n.key)
	if err != nil {
		return nil, nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(cred.CA))
	n.client.Use(pair, roots)
	return []byte(cred.Certificate), []byte(cred.CA), nil
}

func (a *agents) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	n, err := a.lookup(a.byNode, id)
	if err != nil {
		return nil, err
	}
	return n.client.Plan(ctx, hash, wait)
}

func (a *agents) Report(ctx context.Context, id string, r plan.Report) error {
	n, err := a.lookup(a.byNode, id)
	if err != nil {
		return err
	}
	answer, err := n.client.Report(ctx, r)
	if err == nil && len(answer.Controllers) > 0 {
		n.client.SetControllers(answer.Controllers)
	}
	return err
}
