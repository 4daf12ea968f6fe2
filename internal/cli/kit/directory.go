package kit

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
	KindBackup  = "backup"
	KindCluster = "cluster"
	KindDisk    = "persistent-disk"
	KindHost    = "host"
	KindImage   = "image"
	KindProject = "project"
	KindTenant  = "tenant"
	KindVM      = "vm"
	KindZone    = "availability-zone"
)

// snapshotTimeout limits the request for all objects of some kinds.
const snapshotTimeout = 2 * time.Minute

func Snapshot(ctx context.Context, api *client.Client, kinds ...string) (client.Snapshot, error) {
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

// Directory finds the names of the objects that others refer to by id. It is for one output: a name
// that it cannot get stays an id.
type Directory struct {
	Ctx context.Context
	API *client.Client
	// known has the objects by kind and id, and complete the kinds of which it has all.
	known    map[string]map[string]named
	complete map[string]bool
}

func NewDirectory(ctx context.Context, api *client.Client) *Directory {
	return &Directory{Ctx: ctx, API: api, known: map[string]map[string]named{}, complete: map[string]bool{}}
}

// maxSingleRequests is how many objects of a kind a directory gets one by one, before it gets them all.
const maxSingleRequests = 8

func (d *Directory) find(kind, id string) named {
	if d.known[kind] == nil {
		d.known[kind] = map[string]named{}
	}

	switch _, isKnown := d.known[kind][id]; {
	case isKnown, d.complete[kind], uuid.Validate(id) != nil:
	case len(d.known[kind]) < maxSingleRequests:
		d.known[kind][id] = d.get(kind, id)
	default:
		all, _ := Snapshot(d.Ctx, d.API, kind) // the output is useful without names
		d.learn(all, kind)
	}
	return d.known[kind][id]
}

// learn takes all objects of some kinds from a snapshot.
func (d *Directory) learn(all client.Snapshot, kinds ...string) {
	for _, kind := range kinds {
		seen, _ := client.SeenIn[named](all, kind) // the output is useful without names
		d.known[kind], d.complete[kind] = map[string]named{}, true
		for _, s := range seen {
			d.known[kind][s.Object.ID] = s.Object
		}
	}
}

func (d *Directory) get(kind, id string) named {
	switch kind {
	case KindBackup:
		return namedFrom(d.API.Backups.Get(d.Ctx, id))
	case KindCluster:
		return namedFrom(d.API.Clusters.Get(d.Ctx, id))
	case KindHost:
		return namedFrom(d.API.Hosts.Get(d.Ctx, id))
	case KindImage:
		return namedFrom(d.API.Images.Get(d.Ctx, id))
	case KindProject:
		return namedFrom(d.API.Projects.Get(d.Ctx, id))
	case KindTenant:
		return namedFrom(d.API.Tenants.Get(d.Ctx, id))
	case KindVM:
		return namedFrom(d.API.VMs.Get(d.Ctx, id))
	case KindZone:
		return namedFrom(d.API.Zones.Get(d.Ctx, id))
	}
	return named{}
}

func namedFrom[T any](object *T, err error) named {
	if err != nil {
		return named{}
	}
	return convert.To[named](object)
}

func (d *Directory) Name(kind, id string) string {
	found := d.find(kind, id)
	return cmp.Or(found.Name, found.Address, id)
}

// path returns TENANT/PROJECT, as --project takes it.
func (d *Directory) path(projectID string) string {
	project := d.find(KindProject, projectID)
	if project.Name == "" {
		return projectID
	}
	return d.Name(KindTenant, project.TenantID) + "/" + project.Name
}

// references has the columns that hold ids, by their title: the title for people, and the kind of the objects.
var references = map[string]struct{ title, kind string }{
	"Availability zone": {"Availability zone", KindZone},
	"Cluster ID":        {"Cluster", KindCluster},
	"Dedicated to":      {"Dedicated to", KindTenant},
	"Gateway host":      {"Gateway host", KindHost},
	"Host":              {"Host", KindHost},
	"Host ID":           {"Hosts", KindHost},
	"Increment of":      {"Increment of", KindBackup},
	"Project":           {"Project", KindProject},
	"Source image ID":   {"Image", KindImage},
	"Tenant":            {"Tenant", KindTenant},
	"Tenant ID":         {"Tenant", KindTenant},
	"Used by":           {"Used by", KindTenant},
	"VMs":               {"VMs", KindVM},
}

// withNames returns columns that show names where the given ones show ids.
func withNames[T any](d *Directory, columns []Column[T]) []Column[T] {
	named := slices.Clone(columns)
	for i, c := range columns {
		to, refers := references[c.Title]
		isRepeated := to.title != c.Title && slices.ContainsFunc(columns, func(other Column[T]) bool { return other.Title == to.title })
		if !refers || isRepeated {
			continue
		}

		named[i] = Column[T]{to.title, func(v T) string {
			return Joined(strings.Split(c.Value(v), ","), ",", func(id string) string { return d.Name(to.kind, id) })
		}}
	}
	return named
}
