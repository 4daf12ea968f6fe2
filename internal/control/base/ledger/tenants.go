package ledger

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// tenantOf returns the rules for placing a tenant's VMs.
func tenantOf(r store.Reader, id string) (placement.Tenant, error) {
	if id == "" {
		return placement.Tenant{}, nil
	}
	dedicated, err1 := store.Hosts.Count(r, store.Query{Index: "tenantId", Value: id})
	deployments, _, err2 := store.Deployments.List(r, store.Query{})
	separate := len(deployments) > 0 && deployments[0].SeparateTenants
	return placement.Tenant{ID: id, Dedicated: dedicated > 0, Separate: separate}, errors.Join(err1, err2)
}

// Dedicate reserves a host for a tenant, or for none if tenantID is empty. It writes the host's
// ledger, so it is serialized with concurrent placements. The caller stores the host.
func Dedicate(tx *store.Tx, h *model.Host, tenantID string) error {
	u, err := HostUsages.Get(tx, h.ID)
	if err != nil {
		return err
	}
	if tenantID != "" && u.Nodes > 0 && u.Occupant != tenantID {
		return model.Errorf(model.CodeHostHasVMs, "host %s has orphans or VMs of other tenants", h.Title()).
			With("id", h.ID).WithAction("evacuate it with 'pleiad host enter-maintenance HOST' first")
	}
	h.TenantID, u.DedicatedTo = tenantID, tenantID
	return HostUsages.Put(tx, u)
}

// usedBy returns the tenant that has been root on a host. It reads the store, because the fleet may be stale.
func usedBy(r store.Reader, h placement.Host) (tenantID string, _ error) {
	if !h.TenantIsRoot {
		return "", nil
	}
	stored, err := store.Hosts.Get(r, h.ID)
	if err != nil {
		return "", err
	}
	return stored.UsedBy, nil
}

// keepFor records that a tenant becomes root on a host. The nodes of warm pools have no tenant yet.
func keepFor(tx *store.Tx, h placement.Host, tenantID string) error {
	if !h.TenantIsRoot {
		return nil
	}
	if _, err := store.Tenants.Get(tx, tenantID); err != nil {
		return store.IgnoreNotFound(err)
	}
	stored, err := store.Hosts.Get(tx, h.ID)
	if err != nil || stored.UsedBy == tenantID {
		return err
	}
	stored.UsedBy = tenantID
	return store.Hosts.Put(tx, stored)
}

// FindOccupant records it if all VMs on a host belong to one tenant. The ledger alone does not
// know that after another tenant has left, or after an upgrade.
func FindOccupant(ctx context.Context, cache store.Reader, w tasks.Writer, hostID string) error {
	if u, err := HostUsages.Get(cache, hostID); err != nil || u.Occupant != "" || occupant(cache, u) == "" {
		return store.IgnoreNotFound(err)
	}
	// Adding or removing a VM changes the ledger, so the VMs can be read outside the transaction.
	return w.Update(ctx, func(tx *store.Tx) error {
		return changeUsage(tx, hostID, func(u *model.HostUsage) { u.Occupant = occupant(cache, u) })
	})
}

func occupant(r store.Reader, u *model.HostUsage) (tenantID string) {
	vms, _, err := store.VMs.List(r, store.Query{Index: "hostId", Value: u.HostID})
	if err != nil || len(vms) != u.Nodes { // the others are orphans
		return ""
	}
	for _, v := range vms {
		p, err := store.Projects.Get(r, v.ProjectID)
		if err != nil || tenantID != "" && p.Occupant() != tenantID {
			return ""
		}
		tenantID = p.Occupant()
	}
	return tenantID
}

// CheckServers returns an error if tenants' containers on a host would share a kernel with a
// server that does not allow it.
func CheckServers(r store.Reader, h *model.Host) error {
	if len(h.Facts.MachineIDs) == 0 || !slices.Contains(h.UsageTags, model.UsageCloud) {
		return nil
	}
	replicas, _, err := store.Replicas.List(r, store.Query{})
	for _, replica := range replicas {
		same := slices.ContainsFunc(replica.MachineIDs, func(id string) bool { return slices.Contains(h.Facts.MachineIDs, id) })
		if same && replica.State == model.ReplicaReady && h.Facts.TenantIsRoot {
			return model.Errorf(model.CodeHostCheckFailed, "server %s runs on machine %s, where a tenant would be root and could read its keys", replica.Name, h.Title()).
				WithAction("use another machine")
		}
		if same && replica.State == model.ReplicaReady {
			return model.Errorf(model.CodeHostCheckFailed, "server %s runs on the machine of host %s, where an escape from a container would expose its keys", replica.Name, h.Title()).
				WithAction("move the server, register the host with --isolation vm, or start the server with --allow-local-containers")
		}
	}
	return err
}
