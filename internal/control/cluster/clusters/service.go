package clusters

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/steady"
	"github.com/pleiad/pleiad/internal/control/cluster/teardown"
	"github.com/pleiad/pleiad/internal/control/cluster/updates"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// noun is the name under which clusters are reconciled.
const noun = "cluster"

// Operations and steps of the tasks of clusters. The kinds add steps of their own.
const (
	opCreate        = model.OpCreateCluster
	opResize        = model.OpResizeCluster
	opResume        = model.OpResumeCluster
	opDelete        = model.OpDeleteCluster
	opChangeVersion = model.OpChangeClusterVersion

	stepReserve      = "RESERVE_RESOURCE"
	stepCreateVMs    = "CREATE_VM"
	stepReplaceNodes = "CHANGE_CLUSTER_VERSION_REPLACE_NODES"
	stepDeleteVMs    = teardown.StepDeleteVMs
	stepForget       = "DELETE_CLUSTER_DOCUMENT"
)

// StepCreateVMs is the step of a task that waits for the cluster's VMs to start.
const StepCreateVMs = stepCreateVMs

// Core holds the dependencies that Service and Reconciler share. It has no writer.
type Core struct {
	tasks.Base
	Kinds   kind.Catalog
	Ledger  *ledger.Ledger
	Tracker *nodes.Tracker
	VMs     *vms.Reconciler
	Backups Backups
	// AddOnInputs supplies the add-ons that depend on more than their own cluster, by name.
	AddOnInputs  map[string]func(*model.Cluster) (kind.AddOnInput, error)
	DialFromNode updates.Dial
	SoloRoles    []kind.SoloRole
}

// Service carries out operations on clusters.
type Service struct {
	*Core
	tasks.Writer
	// Claim, if set, gives a project a warm cluster in place of a planned one. It returns no task if none fits.
	Claim func(ctx context.Context, p *model.Project, want *model.Cluster) (*model.Task, error)
}

// Reconciler carries out the decisions of the kinds.
type Reconciler struct {
	*Core
	Sessions            *hosts.Sessions
	CertificateValidity time.Duration

	decisions steady.Decisions
}

// Types returns the deployment's cluster types.
func (c *Core) Types() deployment.Types {
	return deployment.Types{Base: c.Base, Kinds: c.Kinds, Ledger: c.Ledger}
}

// KindOf returns the kind of a cluster, which is that of its image.
func (c *Core) KindOf(cl *model.Cluster) (kind.Kind, error) { return c.Types().KindOf(cl) }

// Planner returns the builder of requests for nodes.
func (c *Core) Planner() *admission.Planner {
	return &admission.Planner{Base: c.Base, Kinds: c.Kinds, Ledger: c.Ledger, Backups: c.Backups, SoloRoles: c.SoloRoles}
}

// Plan returns the cluster that a spec describes. It reserves and stores nothing.
func (c *Core) Plan(p *model.Project, spec model.ClusterCreateSpec) (*model.Cluster, error) {
	return c.Planner().Plan(p, spec)
}

// nodesOf returns the VMs of a cluster by name.
func (c *Core) nodesOf(clusterID string) (map[string]*model.VM, error) {
	all, _, err := store.VMs.List(c.Store, store.Query{Index: "clusterId", Value: clusterID})
	if err != nil {
		return nil, err
	}
	byName := make(map[string]*model.VM, len(all))
	for _, v := range all {
		byName[v.Name] = v
	}
	return byName, nil
}
