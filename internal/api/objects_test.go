package api

import (
	"context"
	"errors"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// memory is a Source of a fixed list.
type memory[T any] struct {
	items   []*T
	id      func(*T) string
	indexed map[string]func(*T) string
}

func (m memory[T]) Get(_ context.Context, id string) (*T, error) {
	for _, v := range m.items {
		if m.id(v) == id {
			return v, nil
		}
	}
	return nil, ErrNotFound
}

func (m memory[T]) List(_ context.Context, q Query) ([]*T, error) {
	if q.Limit <= 0 {
		return nil, errors.New("list without a limit")
	}
	if q.Index != "" && m.indexed[q.Index] == nil {
		return nil, errors.New("no index " + q.Index)
	}
	var found []*T
	for _, v := range m.items {
		if m.id(v) > q.After && (q.Index == "" || m.indexed[q.Index](v) == q.Value) && len(found) < q.Limit {
			found = append(found, v)
		}
	}
	return found, nil
}

func (m memory[T]) Count(context.Context) (int, error) { return len(m.items), nil }

func (m memory[T]) Indexed(field string) bool { return m.indexed[field] != nil }

// one returns a source with one object whose id is the noun's kind.
func one[T any](n *noun[T], v T) Override {
	*n.head(&v).id = n.kind
	return ReadFrom(memory[T]{items: []*T{&v}, id: n.id})
}

// testObjects returns one object of each noun, and 250 flavors.
func testObjects() []Override {
	flavorSource := memory[model.Flavor]{id: flavors.id}
	for i := range 250 {
		kind, name := model.FlavorVM, "small"
		if i%5 == 0 {
			kind = model.FlavorEphemeralDisk
		}
		if i == 240 {
			name = "rare"
		}
		flavorSource.items = append(flavorSource.items, &model.Flavor{ID: strconv.Itoa(1000 + i), Name: name, Kind: kind})
	}
	flavorSource.indexed = map[string]func(*model.Flavor) string{"kind": func(f *model.Flavor) string { return f.Kind }}
	vmSource := memory[model.VM]{id: vms.id, items: []*model.VM{{Meta: model.Meta{ID: "vm"}, ProjectID: "project", ClusterID: "cluster", HostID: "host",
		Environment: map[string]string{"PASSWORD": "hunter2"}, UserData: "password: hunter2"}}}
	vmSource.indexed = map[string]func(*model.VM) string{"projectId": func(v *model.VM) string { return v.ProjectID }}
	host := &model.Host{Meta: model.Meta{ID: "host"}, Facts: model.HostFacts{Networks: []string{"br0"}}, UsageTags: []string{model.UsageCloud}}
	hostSource := memory[model.Host]{items: []*model.Host{host}, id: hosts.id}
	hostSource.indexed = map[string]func(*model.Host) string{"identity": func(h *model.Host) string { return h.Facts.Identity }}
	return []Override{
		ReadFrom(flavorSource), ReadFrom(vmSource), ReadFrom(hostSource),
		one(tenants, model.Tenant{}),
		one(resourceTickets, model.ResourceTicket{TenantID: "tenant"}),
		one(projects, model.Project{TenantID: "tenant"}),
		one(images, model.Image{}),
		one(zones, model.Zone{}),
		one(warmPools, model.WarmPool{}),
		one(datastores, model.Datastore{Meta: model.Meta{Tags: []string{"fast"}}}),
		one(dataBackups, model.DataBackup{SourceKind: "vm", TenantID: "tenant", ProjectID: "project"}),
		one(deleted, model.Deleted{Object: "cluster", TenantID: "tenant", ProjectID: "project"}),
		one(orphans, model.Orphan{HostID: "host", VM: &model.VM{UserData: "password: hunter2"}}),
		one(machines, model.Machine{}),
		one(replicas, model.Replica{State: model.ReplicaReady}),
		one(subnets, model.Subnet{}),
		one(deployments, model.Deployment{RoleBindings: []model.RoleBinding{policy.Bind("ada", model.RoleAuditor)}, ClusterConfigurations: []model.ClusterConfiguration{{}}}),
		one(users, model.User{Password: model.PasswordHash{Passes: 1}}),
		one(serviceAccounts, model.ServiceAccount{ProjectID: "project"}),
		one(tokens, model.TokenRecord{ProjectID: "project", Subject: "ci", Hash: []byte("x"), Upstream: "hunter2"}),
		one(auditEntries, model.AuditEntry{}),
		one(clusterBackups, model.ClusterBackup{ProjectID: "project", ClusterID: "cluster"}),
		one(webhooks, model.Webhook{ProjectID: "project", ClusterID: "cluster"}),
		one(disks, model.Disk{ProjectID: "project"}),
		one(clusters, model.Cluster{Type: model.Kubernetes, ProjectID: "project"}),
		one(tasks, model.Task{Operation: model.OpResizeCluster, State: model.TaskStarted, TenantID: "tenant", Entity: model.Entity{ID: "cluster", Kind: "cluster"}}),
	}
}

// itemsOf returns the objects of a noun in a test's configuration.
func itemsOf[T any](c Config, _ *noun[T]) []*T {
	return stored[T](nil)(objects{overrides: c.Overrides}).(memory[T]).items
}
