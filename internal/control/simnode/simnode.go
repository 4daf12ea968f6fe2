// Package simnode simulates the node agent for the VMs of hypervisor/sim. Set Nodes.Run as a fleet's
// Agent, and every node that starts reads its identity from its user data, registers, polls for its
// plan and reports the steps as done.
//
// A simulated node calls the controller directly, without HTTP, and does not execute its steps, so it
// costs little more than a goroutine. Tests use the hooks of Nodes to make nodes silent, slow or
// faulty.
//
// One Nodes can serve any number of VMs concurrently. A node's state survives restarts of its VM.
package simnode

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Controller is the part of the controller's API that nodes call.
type Controller interface {
	Register(ctx context.Context, token string, csrPEM []byte) (certificate, ca []byte, err error)
	Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error)
	Report(ctx context.Context, id string, r plan.Report) error
}

// Attempts is how many times a node tries a failing step, without pausing, before it waits for a new
// plan.
const Attempts = 5

const (
	pollWait = 30 * time.Second
	// retryPause keeps nodes from spinning while the controller is unavailable.
	retryPause = 5 * time.Millisecond
)

// Nodes simulates the agents of a fleet's VMs. Set its fields before the first VM starts.
type Nodes struct {
	// Dial returns the controller, and may block until ctx ends. It runs before every call, so a test can
	// replace the controller.
	Dial func(ctx context.Context) (Controller, error)
	// Boot, if set, runs before a node registers. The node is silent while Boot blocks.
	Boot func(ctx context.Context, node bootstrap.Bootstrap)
	// Do, if set, executes a step, after the earlier steps of its lane have been reported. An error fails
	// the step; use a *Failure to attach a log. Lanes call Do concurrently. ctx ends when the node stops, or
	// when a new plan changes or removes the step.
	Do func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error
	// Output, if set, returns what a command reports when it has succeeded.
	Output func(node bootstrap.Bootstrap, step plan.Step) string
	// Observe, if set, returns the observations to include in each report.
	Observe func() []plan.Observed
	// Addresses, if set, returns the addresses that a node reports.
	Addresses func(node bootstrap.Bootstrap) []string
	// Serves, if set, says whether a node reports that it serves its cluster's endpointHost.
	Serves func(node bootstrap.Bootstrap) bool

	mu    sync.Mutex
	disks map[string]*disk
	ended map[string]chan struct{}
	// reporters send a report of each running node.
	reporters map[string]func()
}

// Failure is a step error with log output.
type Failure struct{ Cause, Log string }

func (f *Failure) Error() string { return f.Cause }

// disk is the node state that survives a restart.
type disk struct {
	csr        []byte
	registered bool
	retry      string // Retry of the previous plan
	results    []plan.StepResult
	reports    int64
	boots      int
	addOns     []plan.Observed
}

// Run simulates the agent of one VM until ctx ends. Use it as the Agent of a sim.Fleet.
func (n *Nodes) Run(ctx context.Context, _ string, spec hypervisor.VMSpec) {
	boot, err := bootstrap.ParseUserData(spec.UserData)
	if err != nil {
		return // not a cluster node
	}
	if n.Boot != nil {
		n.Boot(ctx, boot)
	}
	defer close(n.begin(boot.NodeID))
	d := n.disk(boot.NodeID)
	d.boots++
	if !d.registered && !n.register(ctx, boot, d) {
		return
	}
	if !n.report(ctx, boot, d, "") { // announce the node
		return
	}
	a, ctx := newAgent(ctx, n, boot, d)
	defer a.stop()
	n.setReporter(boot.NodeID, func() { a.reportNow(ctx) })
	defer n.setReporter(boot.NodeID, nil)
	for hash := ""; ; {
		var next *plan.Plan
		if !n.retry(ctx, func(c Controller) (err error) {
			next, err = c.Plan(ctx, boot.NodeID, hash, pollWait)
			return err
		}) {
			return
		}
		if next == nil {
			continue
		}
		hash = next.Hash()
		a.follow(ctx, *next, hash)
	}
}

func (n *Nodes) setReporter(id string, report func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.reporters == nil {
		n.reporters = map[string]func(){}
	}
	if n.reporters[id] = report; report == nil {
		delete(n.reporters, id)
	}
}

// ReportAll makes every running node send a report. Call it when the result of Observe has changed.
func (n *Nodes) ReportAll() {
	n.mu.Lock()
	reporters := slices.Collect(maps.Values(n.reporters))
	n.mu.Unlock()
	for _, report := range reporters {
		report()
	}
}

// begin marks a node as running. The caller closes the channel when the node stops.
func (n *Nodes) begin(id string) chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ended == nil {
		n.ended = map[string]chan struct{}{}
	}
	n.ended[id] = make(chan struct{})
	return n.ended[id]
}

// Ended returns a channel that is closed when the node has stopped and will make no more calls. If the
// node never started, the channel is already closed.
func (n *Nodes) Ended(id string) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	if ended := n.ended[id]; ended != nil {
		return ended
	}
	never := make(chan struct{})
	close(never)
	return never
}

func (n *Nodes) disk(id string) *disk {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.disks == nil {
		n.disks = map[string]*disk{}
	}
	d := n.disks[id]
	if d == nil {
		d = &disk{}
		n.disks[id] = d
	}
	return d
}

// register requests the node's certificate, using the same key for every attempt.
func (n *Nodes) register(ctx context.Context, boot bootstrap.Bootstrap, d *disk) bool {
	if d.csr == nil {
		csr, _, err := pki.NewRequest()
		if err != nil {
			return false
		}
		d.csr = csr
	}
	d.registered = n.retry(ctx, func(c Controller) error {
		_, _, err := c.Register(ctx, boot.Token, d.csr)
		return err
	})
	return d.registered
}

func (n *Nodes) report(ctx context.Context, boot bootstrap.Bootstrap, d *disk, hash string) bool {
	d.reports++
	r := plan.Report{NodeID: boot.NodeID, Agent: strconv.Itoa(d.boots), Serial: d.reports, PlanHash: hash, Results: slices.Clone(d.results),
		Facts: plan.Facts{AgentVersion: "sim", Revision: model.NodeRevision, Hostname: boot.Hostname}}
	if n.Addresses != nil {
		r.Facts.Addresses = n.Addresses(boot)
	}
	if n.Serves != nil {
		r.Facts.Target = &plan.TargetState{Serves: n.Serves(boot), Dropped: !n.Serves(boot)}
	}
	if n.Observe != nil {
		r.Observed = n.Observe()
	}
	r.Observed = slices.Concat(r.Observed, d.addOns)
	return n.retry(ctx, func(c Controller) error { return c.Report(ctx, boot.NodeID, r) })
}

// retry repeats a call until it succeeds. It returns false if ctx ends or the controller rejects the
// node permanently.
func (n *Nodes) retry(ctx context.Context, call func(Controller) error) bool {
	for ctx.Err() == nil {
		c, err := n.Dial(ctx)
		if err == nil {
			err = call(c)
		}
		if err == nil {
			return true
		}
		for _, code := range []model.Code{
			model.CodeVMNotFound, model.CodeInvalidVMState, model.CodeInvalidRegistered,
			model.CodeExpiredAuthToken, model.CodeInvalidAuthToken,
		} {
			if errors.Is(err, model.ErrorOf(code)) {
				return false
			}
		}
		pause := time.NewTimer(retryPause)
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
		}
	}
	return false
}
