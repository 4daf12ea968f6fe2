package rehearsal

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// unknown is the hypervisor of a host that has not been contacted.
const unknown = "unknown"

// ampleFacts make a new host fit every request. Asking the host would use up its trust token.
func ampleFacts(h *model.Host) model.HostFacts {
	const plenty = 1 << 50
	return model.HostFacts{
		Hypervisor: unknown, Isolation: cmp.Or(model.Isolation(h.Metadata["isolation"]), model.IsolationVM), CreatesNetworks: true,
		Capacity:   model.Capacity{MilliCPU: 1 << 30, Memory: plenty, Disk: plenty},
		Datastores: []model.HostDatastore{{Name: unknown, Capacity: plenty, Free: plenty}},
	}
}

// settleHosts registers new hosts, and gives all hosts the networks that they can be expected to have.
func (w *World) settleHosts(ctx context.Context) error {
	var existing, created []string
	err := each(ctx, w, store.Subnets, store.Query{}, func(tx *store.Tx, n *model.Subnet) error {
		if existing = append(existing, n.PortGroups.Names...); n.State != model.StateCreating {
			return nil
		}
		n.State, created = model.StateReady, append(created, n.PortGroups.Names...)
		return store.Subnets.Put(tx, n)
	})
	if err != nil {
		return err
	}
	all, _, err := store.Hosts.List(w.Store, store.Query{})
	if err != nil {
		return err
	}
	for _, h := range all {
		facts := h.Facts
		switch {
		case h.State == model.HostCreating:
			facts = ampleFacts(h)
			facts.Networks = existing
		case facts.Hypervisor == unknown && !slices.Equal(facts.Networks, existing):
			facts.Networks = existing
		case facts.CreatesNetworks && len(created) > 0:
			facts.Networks = slices.Concat(facts.Networks, created)
		default:
			continue
		}
		if err := w.setFacts(ctx, h.ID, facts); err != nil {
			return err
		}
	}
	return w.Ledger.Refresh()
}

func (w *World) setFacts(ctx context.Context, id string, facts model.HostFacts) error {
	return one(ctx, w, store.Hosts, id, func(tx *store.Tx, h *model.Host) error {
		if h.State == model.HostCreating {
			return hosts.AssumeRegistered(w.Base, tx, h, facts)
		}
		h.Facts = facts
		return store.Hosts.Put(tx, h)
	})
}

// Offline returns drivers that describe themselves like the real ones, but answer from a store.
func Offline(real hypervisor.Connectors, from store.Reader) hypervisor.Connectors {
	all := hypervisor.Connectors{}
	for name, c := range real {
		all[name] = offlineConnector{c.Describe(), from}
	}
	return all
}

type offlineConnector struct {
	description hypervisor.Description
	store       store.Reader
}

func (c offlineConnector) Describe() hypervisor.Description { return c.description }

func (c offlineConnector) Connect(_ context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	all, _, err := store.Hosts.List(c.store, store.Query{})
	for _, h := range all {
		if h.Name == t.Name && h.Address == t.Address && cmp.Or(h.Facts.FirstIdentity, h.Facts.Identity) == t.Identity {
			return offlineHost{facts: h.Facts}, t.Fingerprint, nil
		}
	}
	return nil, "", cmp.Or(err, store.ErrNotFound)
}

// offlineHost has the methods that operations call while the user waits. Only reconcilers call the others.
type offlineHost struct {
	hypervisor.Driver
	facts model.HostFacts
}

func (h offlineHost) Facts(context.Context) (model.HostFacts, error) {
	h.facts.Datastores = slices.Clone(h.facts.Datastores) // the caller changes them
	return h.facts, nil
}

func (offlineHost) DeleteImage(context.Context, string) error { return nil }

func (offlineHost) Close() error { return nil }
