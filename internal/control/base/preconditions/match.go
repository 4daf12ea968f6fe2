package preconditions

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Match requires that an object has one of some versions.
type Match struct {
	// Object must be of a kind for which HasVersion is true.
	Object   model.Entity
	Versions []string
}

// Unchanged returns the Match that holds while an object stays as it is now. It is nil if there is no version to compare.
func Unchanged(from store.Reader, object model.Entity) *Match {
	if !HasVersion(object.Kind) {
		return nil
	}
	version, err := versionReaders[object.Kind](from, object.ID)
	if err != nil {
		return nil
	}
	return &Match{Object: object, Versions: []string{version}}
}

func (m *Match) check(from store.Reader) error {
	current, err := versionReaders[m.Object.Kind](from, m.Object.ID)
	if err := store.IgnoreNotFound(err); err != nil {
		return err
	}
	if slices.Contains(m.Versions, current) {
		return nil
	}
	return model.Errorf(model.CodeVersionConflict, "%s %s has changed since you read it", m.Object.Kind, model.Clip(m.Object.ID)).
		With("kind", m.Object.Kind).With("id", model.Clip(m.Object.ID)).
		WithAction("read it again, check that your change still fits, and send its new resourceVersion")
}

// HasVersion reports whether the objects of a kind have versions. Users cannot change the others.
func HasVersion(kind string) bool { return versionReaders[kind] != nil }

type versionReader func(from store.Reader, id string) (string, error)

var versionReaders = map[string]versionReader{
	"cluster":         versionIn(store.Clusters),
	"deployment":      versionIn(store.Deployments),
	"host":            versionIn(store.Hosts),
	"image":           versionIn(store.Images),
	"persistent-disk": versionIn(store.Disks),
	"project":         versionIn(store.Projects),
	"resource-ticket": versionIn(store.ResourceTickets),
	"subnet":          versionIn(store.Subnets),
	"tenant":          tenantVersion,
	"user":            versionIn(store.Users),
	"vm":              versionIn(store.VMs),
	"warm-pool":       versionIn(store.WarmPools),
}

func versionIn[T any](c *store.Collection[T]) versionReader {
	return func(from store.Reader, id string) (string, error) {
		object, err := c.Get(from, id)
		if err != nil {
			return "", err
		}
		return VersionOf(object), nil
	}
}

// tenantVersion also reads the resource tickets, because they are the tenant's quota.
func tenantVersion(from store.Reader, id string) (string, error) {
	stored, err := store.Tenants.Get(from, id)
	if err != nil {
		return "", err
	}
	tickets, _, err := store.ResourceTickets.List(from, store.Query{Index: "tenantId", Value: id})
	tenant := *stored
	for _, t := range tickets {
		tenant.ResourceTickets = append(tenant.ResourceTickets, *t)
	}
	return VersionOf(&tenant), err
}
