// Package changes tells the API which objects may look different to users, so that it can keep
// clients up to date. An object also counts as changed if something that is shown with it has
// changed, such as the free addresses of a subnet.
package changes

import (
	"cmp"
	"context"
	"reflect"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	tickInterval = 10 * time.Second
	// After a batch, a watch rests for restFactor times as long as the batch took, within these
	// bounds. That merges bursts, and limits the CPU that one client can use.
	restFactor       = 4
	minRest, maxRest = 100 * time.Millisecond, time.Second
)

// Batch lists what has changed since the previous batch.
type Batch struct {
	// IDs has the ids of the objects, by their kind in the API.
	IDs map[string]map[string]bool
	// All is set in the first batch, and when roles have changed.
	All bool
	// Measured is set when the usage series have new values.
	Measured bool
	// Tick is set in the first batch, and then every ten seconds.
	Tick bool
}

func (b *Batch) add(kind, id string) {
	if b.IDs == nil {
		b.IDs = map[string]map[string]bool{}
	}
	if b.IDs[kind] == nil {
		b.IDs[kind] = map[string]bool{}
	}
	b.IDs[kind][id] = true
}

// Service watches the store.
type Service struct {
	Store store.Source
	// InContact returns an error if this replica no longer gets the changes of the store.
	InContact func() error
	// Measured returns a channel that is closed after the next measurement.
	Measured func() <-chan struct{}
}

// Watch calls send for each batch until ctx ends, send fails, or the replica loses the store.
func (s *Service) Watch(ctx context.Context, send func(Batch) error) error {
	ctx, cancel := context.WithCancel(ctx)
	w := &watch{ctx: ctx, store: s.Store, wake: make(chan struct{}, 1)}
	defer w.followers.Wait()
	defer cancel()
	w.start()
	ticks, measured := time.Tick(tickInterval), s.Measured()
	for b := (Batch{All: true, Tick: true}); ctx.Err() == nil; b = w.take() {
		if err := s.InContact(); err != nil {
			return err
		}
		start := time.Now()
		if err := send(b); err != nil {
			return err
		}
		select {
		case <-time.After(min(max(restFactor*time.Since(start), minRest), maxRest)):
		case <-ctx.Done():
		}
		select {
		case <-w.wake:
		case <-ticks:
			w.note(func(b *Batch) { b.Tick = true })
		case <-measured:
			measured = s.Measured()
			w.note(func(b *Batch) { b.Measured = true })
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// watch collects the next batch for one client.
type watch struct {
	ctx       context.Context
	store     store.Source
	followers sync.WaitGroup
	wake      chan struct{}

	mu   sync.Mutex
	next Batch
}

func (w *watch) note(change func(*Batch)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.next)
}

func (w *watch) take() (b Batch) {
	w.note(func(next *Batch) { b, *next = *next, Batch{} })
	return b
}

func (w *watch) start() {
	follow(w, store.Deployments, "deployment", roles(policy.SystemScope), overcommit)
	follow(w, store.Tenants, "tenant", roles(policy.TenantScope))
	follow(w, store.ResourceTickets, "resource-ticket", shownIn("tenant", func(t *model.ResourceTicket) string { return t.TenantID }))
	follow(w, store.Projects, "project", roles(policy.ProjectScope),
		shownIn("resource-ticket", func(p *model.Project) string { return p.ResourceTicket.TenantTicketID }))
	follow(w, store.Flavors, "flavor", ownKeys)
	follow(w, store.Images, "image", superseding)
	follow(w, store.Zones, "availability-zone")
	follow(w, store.Subnets, "subnet")
	follow(w, ledger.Leases, "lease", shownIn("subnet", func(l *model.Lease) string { return l.SubnetID }))
	follow(w, store.Hosts, "host", approval, w.reachability)
	follow(w, store.Machines, "machine")
	follow(w, ledger.HostUsages, "host")
	follow(w, store.Datastores, "datastore")
	follow(w, store.Replicas, "replica")
	follow(w, store.Orphans, "orphan")
	follow(w, store.WarmPools, "warm-pool")
	follow(w, store.Clusters, "cluster", roles(func(c *model.Cluster) policy.Scope { return policy.Scope{Bindings: c.RoleBindings} }), creator)
	follow(w, store.ClusterBackups, "backup")
	follow(w, store.DataBackups, model.KindDataBackup)
	follow(w, store.Deleted, "deleted")
	follow(w, store.Disks, "persistent-disk")
	follow(w, store.Tasks, "task")
	follow(w, applied.Records, "record", drift)
	follow(w, store.AuditEntries, "audit-entry")
	follow(w, store.Tokens, "token") // the client's session may have ended
	follow(w, store.VMs, "vm", roles(func(v *model.VM) policy.Scope { return policy.Scope{Bindings: v.RoleBindings} }),
		shownIn("project", func(v *model.VM) string { return v.ProjectID }))
}

// effect adds what a change means for other objects to a batch.
type effect[T any] func(*Batch, store.Event[T])

func follow[T any](w *watch, c *store.Collection[T], kind string, effects ...effect[T]) {
	events := c.Watch(w.ctx, w.store, store.WatchOptions{})
	w.followers.Go(func() {
		for e := range events {
			w.note(func(b *Batch) {
				b.add(kind, e.ID)
				for _, apply := range effects {
					apply(b, e)
				}
			})
			select {
			case w.wake <- struct{}{}:
			default:
			}
		}
	})
}

// shownIn is the effect of an object that contributes to how another one is shown.
func shownIn[T any](kind string, id func(*T) string) effect[T] {
	return func(b *Batch, e store.Event[T]) { b.add(kind, id(cmp.Or(e.New, e.Old))) }
}

// approval announces a machine when its host changes, because its state depends on that host.
func approval(b *Batch, e store.Event[model.Host]) {
	if h := cmp.Or(e.New, e.Old); h.Driver == model.MachineDriver && h.Facts.Identity != "" {
		b.add("machine", h.Facts.Identity)
	}
}

// reachability announces the VMs of a host that has begun or ceased to answer, because their health depends on that.
func (w *watch) reachability(b *Batch, e store.Event[model.Host]) {
	if e.Old.Answers() == e.New.Answers() {
		return
	}

	vms, _, _ := store.VMs.List(w.store, store.Query{Index: "hostId", Value: e.ID}) // fails only for an unknown index
	for _, v := range vms {
		b.add("vm", v.ID)
	}
}

// roles is the effect of an object that has role bindings.
func roles[T any](scope func(*T) policy.Scope) effect[T] {
	none := new(T)
	return func(b *Batch, e store.Event[T]) {
		b.All = b.All || !reflect.DeepEqual(scope(cmp.Or(e.Old, none)).Bindings, scope(cmp.Or(e.New, none)).Bindings)
	}
}

// ownKeys is the effect of a flavor with keys of its own, on the warnings about limits that nothing charges.
func ownKeys(b *Batch, e store.Event[model.Flavor]) {
	b.All = b.All || !quota.Plain(cmp.Or(e.New, e.Old).Cost)
}

// superseding is the effect of a node image that comes or goes, on what shows as outdated.
func superseding(b *Batch, e store.Event[model.Image]) {
	counts := func(img *model.Image) bool { return img != nil && img.Node != nil && img.State == model.StateReady }
	b.All = b.All || counts(e.Old) != counts(e.New)
}

// creator is the effect of revoking the role of a cluster's creator.
func creator(b *Batch, e store.Event[model.Cluster]) {
	b.All = b.All || e.Old != nil && e.New != nil && e.Old.Creator != "" && e.New.Creator == ""
}

// overcommit is the effect of the deployment's CPU overcommitment, which is shown with each host.
func overcommit(b *Batch, e store.Event[model.Deployment]) {
	b.All = b.All || model.OvercommitOf(e.Old, nil) != model.OvercommitOf(e.New, nil)
}

// drift is the effect of an applied document on the conditions of its object.
func drift(b *Batch, e store.Event[applied.Record]) {
	object := cmp.Or(e.New, e.Old).Object
	b.add(object.Kind, object.ID)
}
