package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/internal/plan"
)

// agents simulates the node agents of a simserver's VMs. Each has its own mutual TLS
// connection and reports on its plan without running it. They run in this process so that they
// do not count towards the server's memory and CPU time.
type agents struct {
	nodes simnode.Nodes
	// endpoints, if set, overrides the server URLs in the nodes' user data.
	endpoints []string
	listener  net.Listener
	running   sync.WaitGroup

	mu      sync.Mutex
	byID    map[string]*agent
	byToken map[string]*agent // by registration token
}

type agent struct {
	id     string
	client *node.Client
	cancel context.CancelFunc
}

// vmEvent is a simserver's message that a VM has started or, if UserData is nil, stopped.
type vmEvent struct {
	ID       string `json:"id"`
	UserData []byte `json:"userData,omitempty"`
}

// listenForVMs runs agents for the VMs of every simserver that connects to socket.
func listenForVMs(ctx context.Context, socket string, endpoints []string) (*agents, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}
	a := newAgents(endpoints)
	a.listener = l
	a.running.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			a.running.Go(func() {
				defer c.Close()
				a.follow(ctx, c)
			})
		}
	})
	return a, nil
}

func newAgents(endpoints []string) *agents {
	a := &agents{endpoints: endpoints, byID: map[string]*agent{}, byToken: map[string]*agent{}}
	a.nodes.Dial = func(context.Context) (simnode.Controller, error) { return a, nil }
	return a
}

// close stops all agents. The simservers must have exited.
func (a *agents) close() {
	if a.listener != nil {
		_ = a.listener.Close()
	}
	a.mu.Lock()
	for _, n := range a.byID {
		n.cancel()
	}
	a.mu.Unlock()
	a.running.Wait()
}

// follow starts and stops agents according to a simserver's events.
func (a *agents) follow(ctx context.Context, from io.Reader) {
	for vms := json.NewDecoder(from); ; {
		var vm vmEvent
		if err := vms.Decode(&vm); err != nil {
			return
		}
		if vm.UserData == nil {
			a.mu.Lock()
			if n := a.byID[vm.ID]; n != nil {
				n.cancel()
				delete(a.byID, vm.ID)
			}
			a.mu.Unlock()
			continue
		}
		if n, ctx, err := a.add(ctx, vm); err == nil {
			a.running.Go(func() { a.runAgent(ctx, n, vm) })
		}
	}
}

// run runs the agent of a VM whose simulated host is in this process.
func (a *agents) run(ctx context.Context, _ string, spec hypervisor.VMSpec) {
	vm := vmEvent{spec.ID, spec.UserData}
	n, ctx, err := a.add(ctx, vm)
	if err != nil {
		return
	}
	a.runAgent(ctx, n, vm)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byID[n.id] == n {
		delete(a.byID, n.id)
	}
}

func (a *agents) runAgent(ctx context.Context, n *agent, vm vmEvent) {
	defer n.cancel()
	defer n.client.Close()
	a.nodes.Run(ctx, "", hypervisor.VMSpec{ID: vm.ID, UserData: vm.UserData})
}

// add creates the agent of a VM. It fails if the VM is not a cluster node.
func (a *agents) add(ctx context.Context, vm vmEvent) (*agent, context.Context, error) {
	boot, err := bootstrap.ParseUserData(vm.UserData)
	if err != nil {
		return nil, nil, err
	}
	if len(a.endpoints) > 0 {
		boot.ControllerURLs = append([]string(nil), a.endpoints...)
		rand.Shuffle(len(a.endpoints), func(i, j int) {
			boot.ControllerURLs[i], boot.ControllerURLs[j] = boot.ControllerURLs[j], boot.ControllerURLs[i]
		})
	}
	client, err := node.NewClient(boot, nil)
	if err != nil {
		return nil, nil, err
	}
	n := &agent{id: vm.ID, client: client}
	ctx, n.cancel = context.WithCancel(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byID[n.id], a.byToken[boot.Token] = n, n
	return n, ctx, nil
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
	return []byte(got.Certificate), []byte(got.CA), nil
}

// Plan fetches a node's plan.
func (a *agents) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	n, err := a.agent(id)
	if err != nil {
		return nil, err
	}
	return n.client.Plan(ctx, hash, wait)
}

// Report sends a node's report.
func (a *agents) Report(ctx context.Context, id string, r plan.Report) error {
	n, err := a.agent(id)
	if err == nil {
		_, err = n.client.Report(ctx, r)
	}
	return err
}

type heartbeatResults struct {
	took     []time.Duration // latencies of the successful heartbeats
	failed   int
	firstErr error
}

// startHeartbeats sends heartbeats from every node until ctx ends. Each node starts at a
// random time within ramp, because its first heartbeat opens a connection. take returns the
// results since its previous call.
func (a *agents) startHeartbeats(ctx context.Context, interval, ramp time.Duration) (take func() heartbeatResults, wait func()) {
	var mu sync.Mutex
	var current heartbeatResults
	var wg sync.WaitGroup
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.byID {
		wg.Go(func() {
			next := time.NewTimer(rand.N(ramp))
			defer next.Stop()
			for {
				select {
				case <-next.C:
				case <-ctx.Done():
					return
				}
				next.Reset(interval)
				began := time.Now()
				_, err := n.client.Heartbeat(ctx, wire.Heartbeat{NodeID: n.id})
				if ctx.Err() != nil {
					return
				}
				mu.Lock()
				if err == nil {
					current.took = append(current.took, time.Since(began))
				} else if current.failed++; current.firstErr == nil {
					current.firstErr = err
				}
				mu.Unlock()
			}
		})
	}
	return func() heartbeatResults {
		mu.Lock()
		defer mu.Unlock()
		b := current
		current = heartbeatResults{}
		return b
	}, wg.Wait
}
