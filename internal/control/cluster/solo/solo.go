// Package solo runs nodes that belong to no cluster. A solo node is a standalone VM with an agent. It
// boots the image of a kind, and can come from a warm pool. The package that asked for it writes its
// plan, and nothing repairs or replaces it.
package solo

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// Service creates, reaches and deletes solo nodes. It trusts its callers to name only such nodes.
type Service struct {
	*clusters.Core
	tasks.Writer
	// Call connects to the agent of a node.
	Call func(context.Context, *model.VM) (*call.Conn, error)
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
}

// Create stores a node. It starts in the background.
func (s *Service) Create(ctx context.Context, projectID string, o admission.SoloOrder) (*model.VM, error) {
	if upgraded, err := s.Upgraded(ctx); err != nil || !upgraded { // they would create it without an agent
		return nil, cmp.Or[error](err, model.Errorf(model.CodeStateError, "servers of an older release are running").WithAction("ask an operator to upgrade them"))
	}
	p, err := store.Lookup(s.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	return s.Planner().AddSolo(ctx, s.Writer, p, o)
}

// Delete has a node deleted, whatever its state. Its persistent disks remain.
func Delete(tx *store.Tx, id string) error {
	tx.Frees()
	v, err := store.VMs.Get(tx, id)
	if err != nil || v.Deleting {
		return store.IgnoreNotFound(err)
	}
	v.Deleting, v.Conditions = true, nil
	return store.VMs.Put(tx, v)
}

// Steps returns the steps of a node's role, with the deployment's outbound access. told is the node's
// last plan, or nil. The node must have its addresses.
func Steps(b tasks.Base, role kind.SoloRole, v *model.VM, told *plan.Plan) ([]plan.Step, error) {
	subnet, err := store.Subnets.Get(b.Store, v.Networks[0].SubnetID)
	if err != nil {
		return nil, err
	}
	outbound, err := deployment.Outbound(b.Store)
	if err != nil {
		return nil, err
	}
	n := kind.Node{VM: v}
	if told != nil && len(told.Steps) > 0 {
		n.Plan = told
		n.Report, _ = nodes.Reports.Get(b.Store, v.ID) // nil until it has registered
	}
	return role.Steps(kind.View{
		Now: b.Now(), Cluster: &model.Cluster{}, Subnet: subnet, Egress: outbound.Egress, Accounts: outbound.Accounts, Nodes: []kind.Node{n},
	}), nil
}
