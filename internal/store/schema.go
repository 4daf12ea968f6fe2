package store

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// The collections of Pleiad's model. Other packages use the names of unique keys and indexes,
// and unique keys are also part of stored keys: do not change them.
var (
	// Tenants have unique names.
	Tenants = NewCollection("tenants", Schema[model.Tenant]{
		ID:     func(t *model.Tenant) string { return t.ID },
		Names:  NamesIgnoreCase,
		Unique: map[string]func(*model.Tenant) string{"name": func(t *model.Tenant) string { return Key(t.Name) }},
	})

	// ResourceTickets have unique names in their tenant: Key(tenant id, name).
	ResourceTickets = NewCollection("resource-tickets", Schema[model.ResourceTicket]{
		ID:    func(t *model.ResourceTicket) string { return t.ID },
		Names: NamesIgnoreCase,
		Unique: map[string]func(*model.ResourceTicket) string{
			"name": func(t *model.ResourceTicket) string { return Key(t.TenantID, t.Name) },
		},
		Index: map[string]func(*model.ResourceTicket) []string{
			"tenantId": func(t *model.ResourceTicket) []string { return []string{t.TenantID} },
		},
	})

	// Projects have unique names in their tenant: Key(tenant id, name).
	Projects = NewCollection("projects", Schema[model.Project]{
		ID:    func(p *model.Project) string { return p.ID },
		Names: NamesIgnoreCase,
		Unique: map[string]func(*model.Project) string{
			"name": func(p *model.Project) string { return Key(p.TenantID, p.Name) },
		},
		Index: map[string]func(*model.Project) []string{
			"tenantId": func(p *model.Project) []string { return []string{p.TenantID} },
			"ticket":   func(p *model.Project) []string { return []string{p.ResourceTicket.TenantTicketID} },
		},
	})

	// Flavors have unique names among flavors of the same kind: Key(kind, name).
	Flavors = NewCollection("flavors", Schema[model.Flavor]{
		ID:    func(f *model.Flavor) string { return f.ID },
		Names: NamesIgnoreCaseOnRequest,
		Unique: map[string]func(*model.Flavor) string{
			"name": func(f *model.Flavor) string { return Key(f.Kind, f.Name) },
		},
		Index: map[string]func(*model.Flavor) []string{
			"kind": func(f *model.Flavor) []string { return []string{f.Kind} },
		},
	})

	// Images may share a name.
	Images = NewCollection("images", Schema[model.Image]{
		ID: func(i *model.Image) string { return i.ID },
		Index: map[string]func(*model.Image) []string{
			"name":      func(i *model.Image) []string { return []string{i.Name} },
			"projectId": func(i *model.Image) []string { return []string{i.ProjectID} },
		},
	})

	// Zones have unique names.
	Zones = NewCollection("availability-zones", Schema[model.Zone]{
		ID:     func(z *model.Zone) string { return z.ID },
		Names:  NamesIgnoreCase,
		Unique: map[string]func(*model.Zone) string{"name": func(z *model.Zone) string { return Key(z.Name) }},
	})

	// Hosts have unique names. Hosts with the same address differ in their scope.
	Hosts = NewCollection("hosts", Schema[model.Host]{
		ID:    func(h *model.Host) string { return h.ID },
		Names: NamesIgnoreCase,
		Unique: map[string]func(*model.Host) string{
			"address": HostAddress,
			"name":    func(h *model.Host) string { return Key(h.Name) },
		},
		Index: map[string]func(*model.Host) []string{
			"zone":     func(h *model.Host) []string { return []string{h.AvailabilityZone} },
			"identity": func(h *model.Host) []string { return []string{h.Facts.Identity, h.Facts.FirstIdentity} },
			"tenantId": func(h *model.Host) []string { return []string{h.TenantID} },
		},
	})

	// Machines have unique names, keys and machine ids.
	Machines = NewCollection("machines", Schema[model.Machine]{
		ID:    func(m *model.Machine) string { return m.ID },
		Names: NamesAlwaysIgnoreCase,
		Unique: map[string]func(*model.Machine) string{
			"name":        func(m *model.Machine) string { return Key(m.Name) },
			"fingerprint": func(m *model.Machine) string { return Key(m.Fingerprint) },
			"machineId":   func(m *model.Machine) string { return Key(m.Inventory.MachineID) },
		},
	})

	// Datastores have unique names on their host: Key(host id, name). Shared ones have a unique
	// SharedID instead.
	Datastores = NewCollection("datastores", Schema[model.Datastore]{
		ID: func(d *model.Datastore) string { return d.ID },
		Unique: map[string]func(*model.Datastore) string{
			"name": func(d *model.Datastore) string {
				if d.HostID == "" {
					return ""
				}
				return Key(d.HostID, d.Name)
			},
			"shared": func(d *model.Datastore) string { return Key(d.SharedID) },
		},
		Index: map[string]func(*model.Datastore) []string{
			"hostId": (*model.Datastore).HostIDs,
		},
	})

	// Subnets have unique names. Index "default" finds the default subnet of an owner.
	Subnets = NewCollection("subnets", Schema[model.Subnet]{
		Version: 2, Upgrade: namesOfPortGroups,
		ID:     func(n *model.Subnet) string { return n.ID },
		Names:  NamesIgnoreCase,
		Unique: map[string]func(*model.Subnet) string{"name": func(n *model.Subnet) string { return Key(n.Name) }},
		Index: map[string]func(*model.Subnet) []string{
			"default": func(n *model.Subnet) []string {
				if !n.IsDefault {
					return nil
				}
				return []string{n.Owner()}
			},
			"owner":     func(n *model.Subnet) []string { return []string{n.Owner()} },
			"hostId":    func(n *model.Subnet) []string { return []string{n.HostID} },
			"portGroup": func(n *model.Subnet) []string { return n.PortGroups.Names },
			"rangeOn": func(n *model.Subnet) []string { // port groups on which the subnet assigns addresses
				if n.CIDR == "" {
					return nil
				}
				return n.PortGroups.Names
			},
		},
	})

	// VMs may share a name. Index "flavor" contains flavor names.
	VMs = NewCollection("vms", Schema[model.VM]{
		ID: func(v *model.VM) string { return v.ID },
		Index: map[string]func(*model.VM) []string{
			"projectId": func(v *model.VM) []string { return []string{v.ProjectID} },
			"clusterId": func(v *model.VM) []string { return []string{v.ClusterID} },
			"bound":     func(v *model.VM) []string { return bound(v.RoleBindings) },
			"hostId":    func(v *model.VM) []string { return []string{v.HostID} },
			"image":     func(v *model.VM) []string { return []string{v.SourceImageID} },
			"flavor":    func(v *model.VM) []string { return []string{v.Flavor} },
			"disk":      dataDisks,
			"instance":  movedInstances,
			"otherHost": otherHost,
			"diskFlavor": func(v *model.VM) (flavors []string) { // flavors of the ephemeral disks
				for _, d := range v.AttachedDisks {
					if d.Kind == model.FlavorEphemeralDisk {
						flavors = append(flavors, d.Flavor)
					}
				}
				return flavors
			},
			"subnet": func(v *model.VM) (ids []string) {
				for _, n := range v.Networks {
					ids = append(ids, n.SubnetID)
				}
				return ids
			},
		},
	})

	// Disks are persistent disks. They may share a name. Index "flavor" contains flavor names.
	Disks = NewCollection("disks", Schema[model.Disk]{
		ID: func(d *model.Disk) string { return d.ID },
		Unique: map[string]func(*model.Disk) string{
			"name": func(d *model.Disk) string { // only the volumes of a cluster have unique names
				if d.ClusterID == "" {
					return ""
				}
				return Key(d.ClusterID, d.Name)
			},
		},
		Index: map[string]func(*model.Disk) []string{
			"projectId": func(d *model.Disk) []string { return []string{d.ProjectID} },
			"hostId":    func(d *model.Disk) []string { return []string{d.HostID} },
			"flavor":    func(d *model.Disk) []string { return []string{d.Flavor} },
			"clusterId": func(d *model.Disk) []string { return []string{d.ClusterID} },
			"former":    func(d *model.Disk) []string { return []string{d.Former.ID} },
			"sourceId":  func(d *model.Disk) []string { return []string{d.SourceID} },
			"job":       func(d *model.Disk) []string { return ifSet(cmp.Or(d.Scratch.JobID, d.HeldBy)) },
			"handle": func(d *model.Disk) []string {
				if d.Handle == "" {
					return nil
				}
				return []string{Key(d.ClusterID, d.Handle)}
			},
			"volume": func(d *model.Disk) []string {
				ids := []string{d.Volume}
				for _, other := range []*model.DiskPlace{d.Moving, d.Left} {
					if other != nil && other.Volume != "" {
						ids = append(ids, other.Volume)
					}
				}
				return ids
			},
			"left": func(d *model.Disk) []string { // the host that the disk was moved from and may still be on
				if d.Left == nil {
					return nil
				}
				return []string{d.Left.HostID}
			},
		},
	})

	// Orphans are VMs, by id, that exist on a host but belong to no other object.
	Orphans = NewCollection("orphans", Schema[model.Orphan]{
		ID: func(o *model.Orphan) string { return o.ID },
		Index: map[string]func(*model.Orphan) []string{
			"hostId": func(o *model.Orphan) []string { return []string{o.HostID} },
			"disk":   func(o *model.Orphan) []string { return dataDisks(o.VM) },
			"clusterId": func(o *model.Orphan) []string {
				if o.VM == nil {
					return nil
				}
				return []string{o.VM.ClusterID}
			},
			"subnet": func(o *model.Orphan) (ids []string) {
				if o.VM != nil {
					for _, n := range o.VM.Networks {
						ids = append(ids, n.SubnetID)
					}
				}
				return ids
			},
		},
	})

	// Clusters have unique names in their project: Key(project id, name). Index "flavor"
	// contains flavor names.
	Clusters = NewCollection("clusters", Schema[model.Cluster]{
		ID:    func(c *model.Cluster) string { return c.ID },
		Names: NamesIgnoreCase,
		Unique: map[string]func(*model.Cluster) string{
			"name": func(c *model.Cluster) string { return Key(c.ProjectID, c.Name) },
		},
		Index: map[string]func(*model.Cluster) []string{
			"projectId": func(c *model.Cluster) []string { return []string{c.ProjectID} },
			"image":     func(c *model.Cluster) []string { return []string{c.ImageID} },
			"bound":     func(c *model.Cluster) []string { return bound(c.RoleBindings) },
			"subnet": func(c *model.Cluster) []string {
				return slices.Concat([]string{c.SubnetID}, c.AdditionalSubnetIDs, c.PoolSubnetIDs())
			},
			"etcd": func(c *model.Cluster) []string { return []string{c.ProviderID} }, // the cluster whose etcd nodes it uses
			// Servers of earlier releases do not know this index, and no cluster gets an endpointHost while one runs.
			"endpointHost": func(c *model.Cluster) []string { return strings.Fields(c.EndpointHost) },
			"restore": func(c *model.Cluster) []string {
				if c.Restore == nil {
					return nil
				}
				return []string{c.Restore.BackupID}
			},
			"zone": func(c *model.Cluster) (ids []string) {
				for _, p := range c.Pools {
					ids = append(ids, p.ZoneID)
				}
				return ids
			},
			"flavor": func(c *model.Cluster) []string {
				names := []string{c.ControlPlane.Flavor, c.ControlPlane.DiskFlavor, c.Service.Flavor, c.Service.DiskFlavor}
				for _, p := range c.Pools {
					names = append(names, p.Flavor, p.DiskFlavor)
				}
				return names
			},
		},
	})

	// WarmPools have unique names.
	WarmPools = NewCollection("warm-pools", Schema[model.WarmPool]{
		ID:     func(p *model.WarmPool) string { return p.ID },
		Names:  NamesIgnoreCase,
		Unique: map[string]func(*model.WarmPool) string{"name": func(p *model.WarmPool) string { return Key(p.Name) }},
		Index: map[string]func(*model.WarmPool) []string{
			"tenantId": func(p *model.WarmPool) []string { return []string{p.TenantID} },
		},
	})

	// Webhooks have unique names in their scope: Key(scope, name).
	Webhooks = NewCollection("webhooks", Schema[model.Webhook]{
		ID:     func(w *model.Webhook) string { return w.ID },
		Names:  NamesAlwaysIgnoreCase,
		Unique: map[string]func(*model.Webhook) string{"name": func(w *model.Webhook) string { return Key(w.Scope(), w.Name) }},
		Index:  map[string]func(*model.Webhook) []string{"scope": func(w *model.Webhook) []string { return []string{w.Scope()} }},
	})

	// Tasks have an index "entityId" with the id of the object they work on. Index "open" is
	// the same for unfinished tasks only.
	Tasks = NewCollection("tasks", Schema[model.Task]{
		ID:       func(t *model.Task) string { return t.ID },
		Author:   func(t *model.Task, user string) { t.RequestedBy = user },
		Complete: nameEntity,
		Index: map[string]func(*model.Task) []string{
			"entityId": func(t *model.Task) []string { return []string{t.Entity.ID} },
			"open": func(t *model.Task) []string {
				if t.State.Finished() {
					return nil
				}
				return []string{t.Entity.ID}
			},
			"state":     func(t *model.Task) []string { return []string{string(t.State)} },
			"projectId": func(t *model.Task) []string { return []string{t.ProjectID} },
			"tenantId":  func(t *model.Task) []string { return []string{t.TenantID} },
		},
	})

	// Deployments contains a single object with the settings of the whole system.
	Deployments = NewCollection("deployments", Schema[model.Deployment]{
		ID: func(d *model.Deployment) string { return d.ID },
	})

	// Replicas are the servers that use this store now or did so recently.
	Replicas = NewCollection("replicas", Schema[model.Replica]{
		ID: func(r *model.Replica) string { return r.ID },
	})

	// Users have unique names.
	Users = NewCollection("users", Schema[model.User]{
		ID:     func(u *model.User) string { return u.ID },
		Names:  NamesAlwaysIgnoreCase,
		Unique: map[string]func(*model.User) string{"name": func(u *model.User) string { return Key(u.Name) }},
	})

	// ServiceAccounts have unique names in their project: Key(project id, name).
	ServiceAccounts = NewCollection("service-accounts", Schema[model.ServiceAccount]{
		ID:    func(a *model.ServiceAccount) string { return a.ID },
		Names: NamesAlwaysIgnoreCase,
		Unique: map[string]func(*model.ServiceAccount) string{
			"name": func(a *model.ServiceAccount) string { return Key(a.ProjectID, a.Name) },
		},
		Index: map[string]func(*model.ServiceAccount) []string{
			"projectId": func(a *model.ServiceAccount) []string { return []string{a.ProjectID} },
		},
	})

	// Tokens are the records of access tokens and sessions.
	Tokens = NewCollection("tokens", Schema[model.TokenRecord]{
		ID: func(t *model.TokenRecord) string { return t.ID },
		Index: map[string]func(*model.TokenRecord) []string{
			"subject": func(t *model.TokenRecord) []string { return []string{t.Subject} },
		},
	})

	// AuditEntries are in order of time.
	AuditEntries = NewCollection("audit", Schema[model.AuditEntry]{
		ID: func(e *model.AuditEntry) string { return e.ID },
	})

	// Secrets have the same id as the object they belong to.
	Secrets = NewCollection("secrets", Schema[model.Secret]{
		ID: func(s *model.Secret) string { return s.ID },
	})

	// Restores record when the store was restored from a backup, in order of time.
	Restores = NewCollection("restores", Schema[model.Restore]{
		ID: func(r *model.Restore) string { return r.ID },
	})
)

// HostAddress returns the unique key "address" of a host.
func HostAddress(h *model.Host) string {
	if h.Scope == "" {
		return Key(h.Address)
	}
	return Key(h.Address, h.Scope)
}

// dataDisks returns the ids of a VM's disks, except the boot disk. v may be nil.
func dataDisks(v *model.VM) (ids []string) {
	if v == nil {
		return nil
	}
	for _, d := range v.AttachedDisks {
		if !d.BootDisk {
			ids = append(ids, d.ID)
		}
	}
	if m := v.Relocation.Move; m != nil {
		ids = append(ids, m.Other.Disks...)
	}
	return ids
}

// bound lists the objects that have role bindings under the value "true".
func bound(bindings []model.RoleBinding) []string {
	if len(bindings) == 0 {
		return nil
	}
	return []string{"true"}
}

// namesOfPortGroups upgrades a subnet from schema version 1, where portGroups was a list of
// names, to an object with that list in its "names" field.
func namesOfPortGroups(_ int, raw []byte) ([]byte, error) {
	var subnet map[string]json.RawMessage
	if err := json.Unmarshal(raw, &subnet); err != nil {
		return nil, err
	}
	names, err := json.Marshal(map[string]json.RawMessage{"names": subnet["portGroups"]})
	subnet["portGroups"] = names
	if err != nil {
		return nil, err
	}
	return json.Marshal(subnet)
}

// ClusterBackups are the backups of clusters, without their keys and files.
var ClusterBackups = NewCollection("cluster-backups", Schema[model.ClusterBackup]{
	ID:    func(b *model.ClusterBackup) string { return b.ID },
	Names: NamesIgnoreCaseOnRequest,
	Index: map[string]func(*model.ClusterBackup) []string{
		"projectId": func(b *model.ClusterBackup) []string { return []string{b.ProjectID} },
		"clusterId": func(b *model.ClusterBackup) []string { return []string{b.ClusterID} },
		"name":      func(b *model.ClusterBackup) []string { return []string{Key(b.ProjectID, b.Name)} },
		"manual": func(b *model.ClusterBackup) []string { // by project
			if b.Scheduled {
				return nil
			}
			return []string{b.ProjectID}
		},
	},
})

// DataBackups are the backups of VMs, disks and volumes, without their files.
var DataBackups = NewCollection("data-backups", Schema[model.DataBackup]{
	ID: func(b *model.DataBackup) string { return b.ID },
	Index: map[string]func(*model.DataBackup) []string{
		"projectId":    func(b *model.DataBackup) []string { return []string{b.ProjectID} },
		"ownerId":      func(b *model.DataBackup) []string { return []string{b.OwnerID()} },
		"repositoryId": func(b *model.DataBackup) []string { return []string{b.RepositoryID} },
		"manual": func(b *model.DataBackup) []string { // by project
			if b.Scheduled || b.WithCluster {
				return nil
			}
			return []string{b.ProjectID}
		},
	},
})

// DataRestores are the running restores of data backups and namespaces.
var DataRestores = NewCollection("data-restores", Schema[model.DataRestore]{
	ID: func(r *model.DataRestore) string { return r.ID },
	Index: map[string]func(*model.DataRestore) []string{
		"backupId":  func(r *model.DataRestore) []string { return []string{r.BackupID} },
		"projectId": func(r *model.DataRestore) []string { return []string{r.ProjectID} },
	},
})

func ifSet(value string) []string {
	if value == "" {
		return nil
	}
	return []string{value}
}
