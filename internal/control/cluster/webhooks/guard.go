package webhooks

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// maxAddresses is how many addresses of a receiver are tried.
	maxAddresses = 3
	// protectedFor is how long the addresses of a protected name are cached.
	protectedFor    = time.Minute
	parallelLookups = 16
)

// guard keeps webhooks away from private networks and from the installation's own machines.
type guard struct {
	tasks.Base
	storeEndpoints []string
	lookup         func(ctx context.Context, network, host string) ([]netip.Addr, error)

	mu    sync.Mutex
	cache map[string]resolved // by protected name
}

type resolved struct {
	addresses []netip.Addr
	expires   time.Time
}

func newGuard(base tasks.Base, storeEndpoints []string) *guard {
	return &guard{Base: base, storeEndpoints: storeEndpoints, lookup: net.DefaultResolver.LookupNetIP, cache: map[string]resolved{}}
}

// denied does not say what a name resolves to, which would show tenants the internal DNS.
func denied(code model.Code, host string) *model.Error {
	return model.Errorf(code, "webhooks may not connect to %s, which has a private or protected address", host).
		WithAction("ask an operator to allow the address under Settings on the web page, or with 'pleiad deployment update --webhook-networks LIST'")
}

// resolve returns those addresses of a receiver that a webhook may connect to, IPv4 first. There is at least one.
func (g *guard) resolve(ctx context.Context, host string, networks []string) (allowed []netip.Addr, _ error) {
	all, err := g.addresses(ctx, host)
	if err != nil || len(all) == 0 {
		return nil, model.Errorf(model.CodeWebhookFailed, "the server cannot resolve the name %s", host).
			WithAction("check the URL, and the server's DNS; if only a proxy can resolve it, " + adviceProxyHosts)
	}
	protected := sync.OnceValues(func() ([]netip.Addr, error) { return g.protected(ctx) })
	for _, a := range all {
		switch webhook.Judge(a, networks) {
		case webhook.Allowed:
			allowed = append(allowed, a)
		case webhook.UnlessProtected:
			own, err := protected()
			if err != nil {
				g.Log.Warn("cannot check the address of a webhook", "error", err)
				return nil, model.Errorf(model.CodeWebhookFailed, "the server cannot look up the addresses that webhooks must avoid").
					WithAction("ask an operator to look at the server's log")
			}
			if !slices.Contains(own, a) {
				allowed = append(allowed, a)
			}
		case webhook.Denied:
		}
	}
	if len(allowed) == 0 {
		return nil, denied(model.CodeWebhookFailed, host)
	}
	slices.SortStableFunc(allowed, func(a, b netip.Addr) int { return a.BitLen() - b.BitLen() })
	return allowed, nil
}

// addresses resolves a name or an IP address. The results are in a form that can be compared.
func (g *guard) addresses(ctx context.Context, host string) (all []netip.Addr, err error) {
	if a, notLiteral := netip.ParseAddr(host); notLiteral == nil {
		all = []netip.Addr{a}
	} else {
		all, err = g.lookup(ctx, "ip", host)
	}
	for i, a := range all {
		all[i] = a.Unmap().WithZone("")
	}
	return all, err
}

// protected returns the addresses of the hypervisors, the servers and the store.
func (g *guard) protected(ctx context.Context) ([]netip.Addr, error) {
	hosts, err := g.protectedHosts()
	if err != nil {
		return nil, err
	}
	found := make([][]netip.Addr, len(hosts))
	var lookups errgroup.Group
	lookups.SetLimit(parallelLookups)
	for i, host := range hosts {
		lookups.Go(func() (err error) {
			found[i], err = g.cached(ctx, host)
			return err
		})
	}
	err = lookups.Wait()
	return slices.Concat(found...), err
}

func (g *guard) protectedHosts() (hosts []string, _ error) {
	hypervisors, _, err1 := store.Hosts.List(g.Store, store.Query{})
	replicas, _, err2 := store.Replicas.List(g.Store, store.Query{})
	own, err3 := net.InterfaceAddrs()
	all := slices.Clone(g.storeEndpoints)
	for _, h := range hypervisors {
		all = append(all, h.Address)
	}
	for _, r := range replicas {
		all = append(all, r.Endpoints...)
	}
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok {
			all = append(all, network.IP.String())
		}
	}
	for _, address := range all {
		if host := webhook.HostOf(address); host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts, errors.Join(err1, err2, err3)
}

// cached resolves a protected name. While DNS fails, the name keeps its earlier addresses.
func (g *guard) cached(ctx context.Context, host string) ([]netip.Addr, error) {
	g.mu.Lock()
	last, known := g.cache[host]
	g.mu.Unlock()
	if known && g.Clock().Before(last.expires) {
		return last.addresses, nil
	}
	all, err := g.addresses(ctx, host)
	if failure, ok := errors.AsType[*net.DNSError](err); err != nil {
		if noSuchName := ok && failure.IsNotFound; !known && !noSuchName {
			return nil, fmt.Errorf("resolve %s: %w", host, err)
		}
		all = last.addresses
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cache[host] = resolved{all, g.Clock().Add(protectedFor)}
	return all, nil
}
