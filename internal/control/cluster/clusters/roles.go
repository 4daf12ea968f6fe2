package clusters

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// maxControlPlane bounds the nodes of a control plane or a service, whatever the kind.
const maxControlPlane = 9

// roleCount is a field of a request that sets the number of a role's nodes.
type roleCount struct {
	field string
	count *int
	role  *model.NodeRole // nil if the kind has no such role
}

// askedRole returns the only number that a resize changes.
func askedRole(k model.ClusterKind, op model.ClusterResizeOperation) (asked roleCount, _ error) {
	switch {
	case (op.Role == "") != (op.NewCount == nil):
		return asked, model.Errorf(model.CodeInvalidEntity, "role and newCount require each other").WithAction("set both")
	case op.Role != "" && k.Role(op.Role) == nil:
		return asked, k.UnknownRole("role", op.Role)
	}
	for _, c := range []roleCount{
		{"newWorkerCount", cmp.Or(op.NewWorkerCount, op.NewSlaveCount), k.RoleIn(model.GroupWorkers)},
		{"newControlPlaneCount", op.NewControlPlaneCount, k.RoleIn(model.GroupControlPlane)},
		{"newEtcdCount", op.NewEtcdCount, cmp.Or(k.Etcd(), &model.NodeRole{Name: model.ServiceGroup, Group: model.GroupService})},
		{"newCount", op.NewCount, k.Role(op.Role)},
	} {
		switch {
		case c.count == nil:
		case asked.count != nil:
			return asked, model.Errorf(model.CodeInvalidEntity, "%s and %s cannot be changed together", asked.field, c.field).
				WithAction("resize one after the other")
		default:
			asked = c
		}
	}
	switch {
	case asked.count == nil:
		return asked, model.Errorf(model.CodeInvalidEntity, "newWorkerCount is missing").
			WithAction("set newWorkerCount, newControlPlaneCount, newEtcdCount, or role and newCount")
	case asked.role == nil:
		return asked, k.NoWorkers(asked.field)
	}
	return asked, nil
}

// chooseGroup finds out which group of nodes changes, and by how many.
func (r *resize) chooseGroup(op model.ClusterResizeOperation) error {
	k, cl := kind.Describe(r.kind), r.before
	asked, err := askedRole(k, op)
	if err != nil {
		return err
	}
	role, count := *asked.role, *asked.count
	group := cl.GroupOf(role)
	if group == nil || role.Group == model.GroupService && (group.Count == 0 || k.Role(role.Name) == nil) {
		return model.Errorf(model.CodeInvalidEntity, "%s: cluster %s has no %s nodes of its own", asked.field, cl.Name, role.Name).
			WithAction("create a cluster with %s nodes: they cannot be added to a cluster that has none", role.Name)
	}
	now, least, most := group.Count, 0, model.MaxWorkers
	switch role.Group {
	case model.GroupControlPlane, model.GroupService:
		least, most = 1, maxControlPlane
	case model.GroupWorkers:
		now, least = cl.Workers(), cl.Workers()-group.Count
		if 0 <= count && count < least {
			return otherPoolsError(cl, asked, least)
		}
	case model.GroupExtra:
	}
	if count < least || count > most {
		return model.Errorf(model.CodeInvalidEntity, "%s must be %d to %d (was %d)", asked.field, least, most, count)
	}
	r.group, r.more = cl.GroupName(role), count-now
	if len(op.Nodes) > max(0, -r.more) {
		return model.Errorf(model.CodeInvalidEntity, "nodes lists %d nodes to remove, but the resize keeps %d of %d", len(op.Nodes), count, now).
			WithAction("set %s to %d", asked.field, max(0, now-len(op.Nodes)))
	}
	if cl.Pool(r.group) != nil {
		r.after.WorkerCount += r.more
	}
	return nil
}

// otherPoolsError refuses a number of workers that the pools after the first one exceed.
func otherPoolsError(cl *model.Cluster, asked roleCount, least int) error {
	var others []string
	for _, p := range cl.Pools[1:] {
		if p.Role == "" {
			others = append(others, fmt.Sprintf("%s has %d", p.Name, p.Count))
		}
	}
	return model.Errorf(model.CodeInvalidEntity, "%s must be at least %d (was %d): it is the total of all pools, and only pool %s changes; %s",
		asked.field, least, *asked.count, cl.Pools[0].Name, strings.Join(others, ", ")).WithAction("shrink another pool with 'pleiad cluster pool resize CLUSTER POOL NODES'")
}
