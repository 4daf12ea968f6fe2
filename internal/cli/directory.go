package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
)

// The kinds of objects, as the API names them.
const (
	kindBackup  = "backup"
	kindCluster = "cluster"
	kindDisk    = "persistent-disk"
	kindHost    = "host"
	kindImage   = "image"
	kindProject = "project"
	kindTenant  = "tenant"
	kindVM      = "vm"
	kindZone    = "availability-zone"
)

// snapshotTimeout limits the request for all objects of some kinds.
const snapshotTimeout = 2 * time.Minute

func snapshot(ctx context.Context, api *client.Client, kinds ...string) (client.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	return api.Snapshot(ctx, kinds...)
}

// named is what all objects have that a directory knows.
type named struct {
	types.Meta
	Address  string `json:"address"`
	TenantID string `json:"tenantId"`
}

// directory finds the names of the objects that others refer to by id. It is for one output: a name
// that it cannot get stays an id.
type directory struct {
	ctx context.Context
	api *client.Client
	// known has the objects by kind and id, and complete the kinds of which it has all.
	known    map[string]map[string]named
	complete map[string]bool
}

func newDirectory(ctx context.Context, api *client.Client) *directory {
	return &directory{ctx: ctx, api: api, known: map[string]map[string]named{}, complete: map[string]bool{}}
}

// maxSingleRequests is how many objects of a kind a directory gets one by one, before it gets them all.
const maxSingleRequests = 8

func (d *directory) find(kind, id string) named {
	if d.known[kind] == nil {
		d.known[kind] = map[string]named{}
	}

	switch _, isKnown := d.known[kind][id]; {
	case isKnown, d.complete[kind], uuid.Validate(id) != nil:
	case len(d.known[kind]) < maxSingleRequests:
		d.known[kind][id] = d.get(kind, id)
	default:
		all, _ := snapshot(d.ctx, d.api, kind) // the output is useful without names
		d.learn(all, kind)
	}
	return d.known[kind][id]
}

// learn takes all objects of some kinds from a snapshot.
func (d *directory) learn(all client.Snapshot, kinds ...string) {
	for _, kind := range kinds {
		seen, _ := client.SeenIn[named](all, kind) // the output is useful without names
		d.known[kind], d.complete[kind] = map[string]named{}, true
		for _, s := range seen {
			d.known[kind][s.Object.ID] = s.Object
		}
	}
}

func (d *directory) get(kind, id string) named {
	switch kind {
	case kindBackup:
		return namedFrom(d.api.Backups.Get(d.ctx, id))
	case kindCluster:
		return namedFrom(d.api.Clusters.Get(d.ctx, id))
	case kindHost:
		return namedFrom(d.api.Hosts.Get(d.ctx, id))
	case kindImage:
		return namedFrom(d.api.Images.Get(d.ctx, id))
	case kindProject:
		return namedFrom(d.api.Projects.Get(d.ctx, id))
	case kindTenant:
		return namedFrom(d.api.Tenants.Get(d.ctx, id))
	case kindVM:
		return namedFrom(d.api.VMs.Get(d.ctx, id))
	case kindZone:
		return namedFrom(d.api.Zones.Get(d.ctx, id))
	}
	return named{}
}

func namedFrom[T any](object *T, err error) named {
	if err != nil {
		return named{}
	}
	return convert.To[named](object)
}

func (d *directory) name(kind, id string) string {
	found := d.find(kind, id)
	return cmp.Or(found.Name, found.Address, id)
}

// path returns TENANT/PROJECT, as --project takes it.
func (d *directory) path(projectID string) string {
	project := d.find(kindProject, projectID)
	if project.Name == "" {
		return projectID
	}
	return d.name(kindTenant, project.TenantID) + "/" + project.Name
}

// references has the columns that hold ids, by their title: the title for people, and the kind of the objects.
var references = map[string]struct{ title, kind string }{
	"Availability zone": {"Availability zone", kindZone},
	"Cluster ID":        {"Cluster", kindCluster},
	"Dedicated to":      {"Dedicated to", kindTenant},
	"Gateway host":      {"Gateway host", kindHost},
	"Host":              {"Host", kindHost},
	"Host ID":           {"Hosts", kindHost},
	"Increment of":      {"Increment of", kindBackup},
	"Project":           {"Project", kindProject},
	"Source image ID":   {"Image", kindImage},
	"Tenant":            {"Tenant", kindTenant},
	"Tenant ID":         {"Tenant", kindTenant},
	"Used by":           {"Used by", kindTenant},
	"VMs":               {"VMs", kindVM},
}

// withNames returns columns that show names where the given ones show ids.
func withNames[T any](d *directory, columns []column[T]) []column[T] {
	named := slices.Clone(columns)
	for i, c := range columns {
		to, refers := references[c.title]
		isRepeated := to.title != c.title && slices.ContainsFunc(columns, func(other column[T]) bool { return other.title == to.title })
		if !refers || isRepeated {
			continue
		}

		named[i] = column[T]{to.title, func(v T) string {
			return joined(strings.Split(c.value(v), ","), ",", func(id string) string { return d.name(to.kind, id) })
		}}
	}
	return named
}
