package ledger

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// errHostFull means that another request took the capacity first.
var errHostFull = errors.New("a chosen host is full")

// claims counts the requests that hold capacity in the fleet but have not yet committed it to
// the ledgers. Any of them may still fail.
type claims struct {
	mu    sync.Mutex
	held  int
	ended chan struct{} // closed and replaced when a claim ends or none is left
}

func (c *claims) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held++
}

func (c *claims) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held--
	c.wake()
}

// withdraw ends a claim that could not be placed. It returns a channel that is closed when
// another claim ends, or nil if there are no others, in which case the shortage is real.
func (c *claims) withdraw() (others <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.held--; c.held > 0 {
		return c.ended
	}
	c.wake() // no claims remain, so release the waiters
	return nil
}

func (c *claims) wake() {
	close(c.ended)
	c.ended = make(chan struct{})
}

// placeTimeout limits how long a request waits for capacity that other requests have claimed.
const placeTimeout = 10 * time.Second

// Place chooses hosts and calls commit, which must reserve them with TakeCapacity. If another
// request took the capacity first, Place retries with other hosts. It looks up the rules for
// r.Tenant by its ID.
func (l *Ledger) Place(ctx context.Context, r placement.Request, commit func([]placement.Placement) error) error {
	ctx, cancel := context.WithTimeout(ctx, placeTimeout)
	defer cancel()
	const tries = 10
	for try := range tries {
		if try == tries/2 { // other requests keep taking the spares first
			r.Nodes = slices.Clone(r.Nodes)
			for i := range r.Nodes {
				r.Nodes[i].Likeness = ""
			}
		}
		places, err := l.claim(ctx, r)
		if err != nil {
			return err
		}
		err = commit(places)
		if err != nil {
			for _, p := range places {
				l.readHost(p.HostID) // nothing is reserved there after all
			}
		}
		l.claims.end()
		if !errors.Is(err, errHostFull) {
			return err
		}
		if ctx.Err() != nil {
			break
		}
	}
	return model.Errorf(model.CodeConcurrentTask, "other requests keep taking the hosts that have room").
		WithAction("try again")
}

// claim takes capacity in the fleet; the caller must end the claim. The fleet can be stale and
// includes uncommitted claims, so claim reports a shortage only after a refresh and once no
// other claim is pending.
func (l *Ledger) claim(ctx context.Context, r placement.Request) ([]placement.Placement, error) {
	place := func(r placement.Request) ([]placement.Placement, error) {
		return l.fleet.Place(r, rand.NewPCG(l.Seed(), l.Seed()))
	}

	for fresh := false; ; {
		if err := complete(l.Store, &r); err != nil {
			return nil, err
		}
		l.claims.begin()
		places, err := place(r)
		if err == nil {
			return places, nil
		}
		others := l.claims.withdraw()
		switch {
		case !fresh:
			fresh = true
			if err := l.Refresh(); err != nil {
				return nil, err
			}
		case others == nil || ctx.Err() != nil:
			l.claims.begin()
			if places := overRemains(l, r, place); places != nil {
				return places, nil
			}
			l.claims.withdraw()
			return nil, l.refusal(ctx, r, err)
		default:
			select {
			case <-others:
			case <-ctx.Done():
			}
		}
	}
}

// complete adds the rules for the request's tenant. If it asks for nodes, complete also adds the
// spare nodes, and the devices that any flavor has.
func complete(cache store.Reader, r *placement.Request) (err error) {
	if r.Tenant, err = tenantOf(cache, r.Tenant.ID); err != nil || len(r.Nodes) == 0 {
		return err
	}
	flavors, _, err := store.Flavors.List(cache, store.Query{})
	if err != nil {
		return err
	}
	var wanted model.Devices
	for _, f := range flavors {
		wanted = wanted.Add(f.Devices)
	}
	r.Scarce = wanted.IDs()
	r.Spares, err = sparesFor(cache, r.Tenant.ID)
	return err
}

// CheckCapacity returns the error that Place would return, and takes nothing.
func (l *Ledger) CheckCapacity(ctx context.Context, r placement.Request) (err error) {
	if err := complete(l.Store, &r); err != nil {
		return err
	}
	if places, err := l.fleet.Choose(r, nil); err == nil && !slices.ContainsFunc(places, l.hasOldOvercommit) {
		return nil
	}
	if err := l.Refresh(); err != nil { // the fleet may not know of a new host or setting yet
		return err
	}

	choose := func(r placement.Request) ([]placement.Placement, error) { return l.fleet.Choose(r, nil) }
	if _, err = choose(r); err == nil || overRemains(l, r, choose) != nil {
		return nil
	}
	return l.refusal(ctx, r, err)
}

func (l *Ledger) hasOldOvercommit(p placement.Placement) bool {
	h, _ := l.fleet.Host(p.HostID)
	return h.CPUOvercommit != l.overcommit(p.HostID)
}

// refusal keeps the details about hosts from tenants, who also read what reconcilers write into
// tasks and conditions.
func (l *Ledger) refusal(ctx context.Context, r placement.Request, err error) error {
	if err == nil || tasks.IsForStaff(ctx) {
		return err
	}
	l.Log.Info("no host can take a request", "tenant", r.Tenant.ID, "error", err)
	return placement.Conceal(err)
}

// SharedNetwork returns a host's network for the first of a subnet's port groups that it has.
func SharedNetwork(portGroups, networks []string) string {
	return cmp.Or(model.NetworkIn(portGroups, networks), portGroups[0])
}
