package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// agents simulates the agents of a site's VMs. Each uses the real agent's client, and reports on
// its plan without running it.
type agents struct {
	nodes simnode.Nodes
	// endpoints, if set, overrides the server URLs in the nodes' user data.
	endpoints []string

	mu      sync.Mutex
	byID    map[string]*agent
	byToken map[string]*agent // by registration token
	beats   heartbeatResults
}

type agent struct {
	id         string
	client     *node.Client
	registered chan struct{}
	// polls and reports are the pauses after failures, as in the real agent.
	polls, reports retry.Backoff
	answered       time.Time // when the last successful heartbeat was sent; guarded by agents.mu
}

func newAgents(endpoints []string) *agents {
	a := &agents{endpoints: endpoints, byID: map[string]*agent{}, byToken: map[string]*agent{}}
	a.nodes.Dial = func(context.Context) (simnode.Controller, error) { return a, nil }
	return a
}

// run runs the agent of a VM until ctx ends.
func (a *agents) run(ctx context.Context, host string, spec hypervisor.VMSpec) {
	n, err := a.add(spec)
	if err != nil {
		return
	}
	defer n.client.Close()
	var beating sync.WaitGroup
	beating.Go(func() { a.beat(ctx, n) })
	a.nodes.Run(ctx, host, spec)
	beating.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byID[n.id] == n {
		delete(a.byID, n.id)
	}
}

// add creates the agent of a VM. It fails if the VM is not a cluster node.
func (a *agents) add(vm hypervisor.VMSpec) (*agent, error) {
	boot, err := bootstrap.ParseUserData(vm.UserData)
	if err != nil {
		return nil, err
	}
	if len(a.endpoints) > 0 {
		boot.ControllerURLs = append([]string(nil), a.endpoints...)
		rand.Shuffle(len(a.endpoints), func(i, j int) {
			boot.ControllerURLs[i], boot.ControllerURLs[j] = boot.ControllerURLs[j], boot.ControllerURLs[i]
		})
	}
	client, err := node.NewClient(boot, nil)
	if err != nil {
		return nil, err
	}
	backoff := retry.Backoff{First: 100 * time.Millisecond, Limit: 5 * time.Second}
	n := &agent{id: vm.ID, client: client, registered: make(chan struct{}), polls: backoff, reports: backoff}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byID[n.id], a.byToken[boot.Token] = n, n
	return n, nil
}

func (a *agents) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.byID)
}

func (a *agents) agent(id string) (*agent, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := a.byID[id]; n != nil {
		return n, nil
	}
	return nil, fmt.Errorf("unknown VM %s", id)
}

// Register obtains a node's certificate and uses it for later requests. It generates a new
// key, because the simnode's key cannot be used for TLS.
func (a *agents) Register(ctx context.Context, token string, _ []byte) (certificate, ca []byte, err error) {
	a.mu.Lock()
	n := a.byToken[token]
	a.mu.Unlock()
	if n == nil {
		return nil, nil, errors.New("no VM has this token")
	}
	csr, key, err := pki.NewRequest()
	if err != nil {
		return nil, nil, err
	}
	got, err := n.client.Register(ctx, wire.RegisterRequest{Token: token, CSR: string(csr)})
	if err != nil {
		return nil, nil, err
	}
	pair, err := tls.X509KeyPair([]byte(got.Certificate), key)
	if err != nil {
		return nil, nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(got.CA))
	n.client.Use(pair, roots)
	close(n.registered)
	return []byte(got.Certificate), []byte(got.CA), nil
}

// Plan fetches a node's plan.
func (a *agents) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	n, err := a.agent(id)
	if err != nil {
		return nil, err
	}
	p, err := n.client.Plan(ctx, hash, wait)
	return p, pauseAfter(ctx, err, &n.polls)
}

// Report sends a node's report.
func (a *agents) Report(ctx context.Context, id string, r plan.Report) error {
	n, err := a.agent(id)
	if err != nil {
		return err
	}
	_, err = n.client.Report(ctx, r)
	return pauseAfter(ctx, err, &n.reports)
}

func pauseAfter(ctx context.Context, err error, pauses *retry.Backoff) error {
	if err == nil {
		pauses.Reset()
	} else {
		retry.Pause(ctx, pauses.Next())
	}
	return err
}

type heartbeatResults struct {
	took     []time.Duration // latencies of the successful heartbeats
	failed   int
	firstErr error
}

// beat sends a node's heartbeats from its registration until ctx ends.
func (a *agents) beat(ctx context.Context, n *agent) {
	select {
	case <-n.registered:
	case <-ctx.Done():
	}
	for retry.Pause(ctx, heartbeatInterval-retry.Jitter(heartbeatInterval/10)) {
		began := time.Now()
		_, err := n.client.Heartbeat(ctx, wire.Heartbeat{NodeID: n.id})
		took := time.Since(began)
		a.mu.Lock()
		if err == nil {
			a.beats.took, n.answered = append(a.beats.took, took), began
		} else if a.beats.failed++; a.beats.firstErr == nil {
			a.beats.firstErr = err
		}
		a.mu.Unlock()
	}
}

// takeHeartbeats returns the results since its previous call.
func (a *agents) takeHeartbeats() (results heartbeatResults) {
	a.mu.Lock()
	defer a.mu.Unlock()
	results, a.beats = a.beats, heartbeatResults{}
	return results
}

// awaitHeartbeats waits until each node has sent a heartbeat since a time, and got an answer.
func (a *agents) awaitHeartbeats(ctx context.Context, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for {
		silent := 0
		a.mu.Lock()
		for _, n := range a.byID {
			if n.answered.Before(since) {
				silent++
			}
		}
		a.mu.Unlock()
		if silent == 0 {
			return nil
		}
		if err := sleep(ctx, 250*time.Millisecond); err != nil {
			return fmt.Errorf("%d nodes have not reconnected: %w", silent, err)
		}
	}
}
