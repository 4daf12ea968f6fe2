package clusters

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// silentAfter is the silence after which a node is probably broken.
const silentAfter = time.Minute

// shrink chooses the nodes to remove, starting with those that the user named.
func (r *resize) shrink(ctx context.Context, named []string) error {
	here, err := r.nodesOf(r.before.ID)
	if err != nil {
		return err
	}
	named = slices.Clone(named)
	candidates := r.candidates(r.before, r.group, here)
	for i, c := range candidates {
		is := func(s string) bool { return s == c.name || (c.vm != nil && s == c.vm.ID) }
		candidates[i].named = slices.ContainsFunc(named, is)
		named = slices.DeleteFunc(named, is)
	}
	if len(named) > 0 {
		return model.Errorf(model.CodeInvalidEntity, "nodes: cluster %s has no node %q in the group being resized", r.before.Name, model.Clip(named[0])).
			WithAction("see 'pleiad cluster list-vms CLUSTER' for its nodes")
	}
	sortForRemoval(candidates)
	if group := r.after.Group(r.group); group != nil {
		for _, c := range candidates[:-r.more] {
			*group = group.Without(c.number)
		}
	}
	img, err := store.Lookup(r.Store, store.Images, r.before.ImageID, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	if err := r.kind.Validate(r.after, img.Node); err != nil {
		return err
	}
	if err := kind.CheckShrink(r.kind, r.before, r.after, r.View); err != nil {
		return err
	}

	steps := r.kind.Removal(r.after)
	if r.before.TaskID != "" { // the nodes of the superseded resize may still be joining
		steps = slices.Concat([]string{stepCreateVMs}, r.kind.Steps(r.after), steps)
	}
	r.setSteps(steps...)
	return r.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		return r.commit(tx)
	})
}

// candidate is a node that may be removed.
type candidate struct {
	name   string
	number int
	vm     *model.VM
	named  bool
	// added is set if an unfinished resize has added the node.
	added            bool
	silent, notReady bool
	// onlyCopy is set if no other node of the group has the data.
	onlyCopy bool
	// host is set for the nodes of a control plane or a service. onMachine and inZone count the others there.
	host              *model.Host
	onMachine, inZone int
}

// candidates returns the nodes of one of a cluster's groups.
func (r *resize) candidates(cl *model.Cluster, group string, here map[string]*model.VM) (all []candidate) {
	holders, _ := datadisks.Holders(r.Store, cl, group) // commit refuses a choice that loses the data
	for _, n := range r.kind.Nodes(cl) {
		if n.Pool != group {
			continue
		}
		c := candidate{name: n.Name, number: n.Number, vm: here[n.Name], notReady: slices.Contains(cl.NotReadyNodes, n.Name)}
		c.added = cl.PreviousSize != nil && !cl.PreviousSize.Group(group).Has(n.Number)
		c.onlyCopy = len(holders) == 1 && holders[0].Number == n.Number
		c.silent = c.vm != nil && r.isSilent(c.vm)
		if mayVote := group == "" || group == model.ServiceGroup; mayVote && c.vm != nil {
			c.host, _ = store.Hosts.Get(r.Store, c.vm.HostID) // a node whose host is gone crowds nobody
		}
		all = append(all, c)
	}
	return all
}

func (c *Core) isSilent(v *model.VM) bool {
	return c.Tracker.Silent(v.ID, c.Now()) >= silentAfter.Milliseconds()
}

// sortForRemoval chooses one node after the other, because each leaves its host less crowded.
func sortForRemoval(all []candidate) {
	slices.SortFunc(all, candidate.removedBefore)
	for rest := all; slices.ContainsFunc(rest, func(c candidate) bool { return c.host != nil }); rest = rest[1:] {
		for i, c := range rest {
			rest[i].onMachine, rest[i].inZone = c.neighbors(rest)
		}
		slices.SortFunc(rest, candidate.removedBefore)
	}
}

func (c candidate) neighbors(all []candidate) (onMachine, inZone int) {
	if c.host == nil {
		return 0, 0
	}
	onHost := 0
	for _, o := range all {
		if o.host == nil || o.number == c.number {
			continue
		}
		if o.host.ID == c.host.ID {
			onHost++
		}
		if o.host.AvailabilityZone == c.host.AvailabilityZone {
			inZone++
		}
	}
	return onHost / max(1, c.host.Facts.Machines), inZone
}

// removedBefore orders nodes for removal: by what the cluster loses, then the most crowded first, then the highest number.
func (c candidate) removedBefore(o candidate) int {
	return cmp.Or(cmp.Compare(c.loss(), o.loss()), cmp.Compare(o.onMachine, c.onMachine), cmp.Compare(o.inZone, c.inZone), cmp.Compare(o.number, c.number))
}

// loss ranks how much the cluster would miss the node.
func (c candidate) loss() int {
	ranks := []bool{
		c.named,
		c.vm == nil || model.ConditionOf(c.vm.Conditions, vms.ConditionPresent).Status == "False",
		c.vm != nil && c.vm.State != model.VMStarted,
		c.added && c.notReady, // it has probably never served
		c.silent,
		c.notReady,
		c.vm != nil && c.vm.Leaving,
		c.added,
		true,
	}
	if c.onlyCopy && !c.named {
		return len(ranks)
	}
	return slices.Index(ranks, true)
}
