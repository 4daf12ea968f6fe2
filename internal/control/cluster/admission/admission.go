// Package admission turns a request for a cluster, or for more nodes, into VM records. It
// validates the request, reports every shortage at once, and reserves quota, capacity and
// addresses in the caller's transaction. Package clusters decides when nodes are needed.
package admission

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/copies"
	"github.com/pleiad/pleiad/internal/control/cluster/projectrules"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// Backups lets a new cluster start from a backup, and knows the room for its own.
type Backups interface {
	// Limit returns how much a project can keep of new backups, and what an operator does to raise that.
	Limit() (bytes int64, advice string, err error)
	// NewRestore returns the restore of a backup, up to a time in its change log unless that is "".
	NewRestore(b *model.ClusterBackup, time string) (*model.RunningRestore, error)
	// Source returns what a cluster of a project can inherit from a backup.
	Source(projectID, backupID string) (copies.Source, error)
	// CopySettings gives a planned cluster the backup's pools of workers, unless the spec has their
	// number, and adds the backup's add-on values to those in the spec.
	CopySettings(cl *model.Cluster, image *model.NodeImage, spec *model.ClusterCreateSpec) error
}

// Planner builds requests. It only reads the store.
type Planner struct {
	tasks.Base
	Kinds   kind.Catalog
	Ledger  *ledger.Ledger
	Backups Backups
	// SoloRoles are those that warm pools can keep spares for, in addition to the roles of kinds.
	SoloRoles []kind.SoloRole
}

func (c *Planner) types() deployment.Types {
	return deployment.Types{Base: c.Base, Kinds: c.Kinds, Ledger: c.Ledger}
}

// NewCluster returns the checked request for the cluster that a spec describes.
func (c *Planner) NewCluster(ctx context.Context, p *model.Project, spec model.ClusterCreateSpec) (*Request, error) {
	r := &Request{Planner: c, project: p}
	if err := r.plan(spec); len(r.absent) > 0 {
		return nil, r.refuseIncomplete(ctx)
	} else if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkRules(r), checkServers(ctx, r), requireForwarded(r), checkForwarded(r.Store, r)); err != nil {
		return nil, err
	}

	creator, err := c.creator(ctx)
	if err != nil {
		return nil, err
	}
	r.cluster.Creator = creator
	return r, r.Check(ctx)
}

func checkRules(r *Request) error {
	return projectrules.CheckNew(r.Store, r.project, r.kind, r.cluster)
}

// MissingNodes returns the request for those nodes of a cluster that are not in here, which has
// its VMs by name. The caller must call Check or Price.
func (c *Planner) MissingNodes(p *model.Project, cl *model.Cluster, here map[string]*model.VM) (*Request, error) {
	k, err := c.types().KindOf(cl)
	if err != nil {
		return nil, err
	}
	r := &Request{Planner: c, kind: k, project: p, cluster: cl}
	return r, r.extend(here)
}

// Cluster returns the cluster that gets the nodes.
func (r *Request) Cluster() *model.Cluster { return r.cluster }

// Nodes returns the requested nodes.
func (r *Request) Nodes() []kind.NodeSpec { return r.nodes }

// Cost returns the quota that Reserve takes.
func (r *Request) Cost() quota.Set { return r.cost }

// Price computes the cost like Check, but leaves it to Reserve to compare it with the quota.
func (r *Request) Price() error { return r.sumCosts().err() }

// Replace narrows the request to the node that is new in a group. That node inherits the quota
// and the data disk of the old one, so the request costs nothing. Replace finds a host for it, and
// calls commit with the result.
func (r *Request) Replace(ctx context.Context, old *model.VM, before model.NodeGroup, commit func([]placement.Placement) error) error {
	r.nodes = slices.DeleteFunc(r.nodes, func(n kind.NodeSpec) bool { return n.Pool != old.Pool || before.Has(n.Number) })
	if err := succeed(ctx, r, old); err != nil {
		return err
	}
	return r.Ledger.Place(ctx, r.placement(), commit)
}

// succeed makes the request's node the successor of an old one.
func succeed(ctx context.Context, r *Request, old *model.VM) error {
	if err := r.Disks.Succeed(r.Store, r.nodes, old); err != nil {
		return err
	}
	if err := r.Price(); err != nil {
		return err
	}
	r.cost, r.replacing = nil, true
	r.Disks.AvoidCopy(r.Store, r.nodes[0], func() bool { return r.Ledger.CheckCapacity(ctx, r.placement()) == nil })
	return nil
}

// HistoryWarnings says so if a new cluster gets data that its original has discarded.
func HistoryWarnings(r *Request) []model.Error {
	if r.cluster.Restore == nil {
		return nil
	}
	return changelogs.Warnings(&r.source.Backup, r.cluster.Restore.Target)
}

// AddressProperty returns the extended property that holds a floating address of a kind.
func AddressProperty(name string) string { return name + "_ip" }
