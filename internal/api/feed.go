package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// feeds lists the nouns of the event stream. The large ones come last, so that a page can show
// something early. Package changes must follow each of them.
var feeds = []feed{
	deployments, tenants, resourceTickets, projects, flavors, images, zones, subnets, hosts, machines, datastores, replicas, orphans,
	deleted,
	warmPools, clusters, clusterBackups, dataBackups, disks,
	recent[model.Task]{tasks, func(t *model.Task) bool { return !t.State.Finished() }},
	recent[model.AuditEntry]{auditEntries, func(*model.AuditEntry) bool { return false }},
	vms,
}

// feed is a noun as the event stream sees it.
type feed interface {
	describe() description
	// candidates returns the ids of the objects that may belong in a snapshot.
	candidates(ctx context.Context, from objects) ([]string, error)
	// item returns an encoded Item, or nil if the object is gone or the caller may not find it.
	item(ctx context.Context, s *server, id string) (json.RawMessage, error)
}

// Item is an object in the event stream.
type Item struct {
	Object any                 `json:"object" doc:"The object as a GET returns it."`
	Can    []policy.Permission `json:"can" doc:"The caller's permissions on it."`
	usage.Figures
}

// all returns the objects of a noun, or none if the caller cannot find any.
func (n *noun[T]) all(ctx context.Context, from objects) ([]*T, error) {
	if n.place == nil && !rightsOf(ctx).allows(ctx, n.toShow(), place{noun: n.kind}) {
		return nil, nil
	}
	return n.source(from).List(ctx, Query{Limit: math.MaxInt32})
}

// toShow returns the permission that a caller needs to see an object, or at least its outline.
func (n *noun[T]) toShow() policy.Permission {
	if n.outline != nil {
		return policy.Find
	}
	return policy.View
}

func (n *noun[T]) candidates(ctx context.Context, from objects) (ids []string, err error) {
	all, err := n.all(ctx, from)
	for _, v := range all {
		ids = append(ids, n.id(v))
	}
	return ids, err
}

func (n *noun[T]) item(ctx context.Context, s *server, id string) (json.RawMessage, error) {
	v, err := n.source(s.objects).Get(ctx, id)
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	caller := rightsOf(ctx)
	o := caller.object(ctx, n.placeOf(v))
	if !caller.has(n.toShow(), o) {
		return nil, nil
	}
	item := Item{Can: caller.permissions(o)}
	if item.Object, err = n.presentRelated(ctx, s.objects, v); err != nil {
		return nil, fmt.Errorf("show %s %s: %w", n.kind, id, err)
	}
	if caller.has(policy.View, o) {
		if item.Figures, err = s.Usage.Figures(v); err != nil { // one odd object must not end every stream
			s.log.WarnContext(ctx, "cannot compute the figures of an object", "id", id, "error", err)
		}
	}
	return json.Marshal(item)
}

// recentCount is how many tasks and audit entries a snapshot has.
const recentCount = 200

// recent is the feed of a noun whose objects pile up. Its snapshot has only the newest objects,
// and those that are still active.
type recent[T any] struct {
	*noun[T]
	active func(*T) bool
}

func (r recent[T]) candidates(ctx context.Context, from objects) (ids []string, err error) {
	all, err := r.all(ctx, from)
	for _, v := range slices.Backward(all) {
		if (len(ids) < recentCount || r.active(v)) && rightsOf(ctx).allows(ctx, policy.View, r.placeOf(v)) {
			ids = append(ids, r.id(v))
		}
	}
	return ids, err
}
