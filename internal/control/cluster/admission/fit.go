package admission

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// checkFit checks the values that a user has chosen. It skips defaults, so that a request without
// settings stays valid when a later image has more rules.
func checkFit(r *Request) error {
	chosen := slices.DeleteFunc(kind.Describe(r.kind).SettingsIn(r.cluster.Settings), func(s model.ClusterSetting) bool {
		return r.cluster.Settings[s.Name] == s.Default
	})
	return checkSettings(r, chosen)
}

// checkSettings returns an error if one of the priced nodes cannot work with one of the settings.
func checkSettings(r *Request, settings []model.ClusterSetting) error {
	fitter, ok := r.kind.(kind.Fitter)
	if !ok {
		return nil
	}
	for i, n := range r.nodes {
		if i > 0 && r.nodes[i-1].Pool == n.Pool {
			continue
		}
		if err := fitter.Fit(r.cluster, settings, n, quota.Capacity(r.costs[i])); err != nil {
			return err
		}
	}
	return nil
}

// priced returns the request for all nodes of a cluster, as if none existed.
func (c *Planner) priced(cl *model.Cluster) (*Request, error) {
	k, err := c.types().KindOf(cl)
	if err != nil {
		return nil, err
	}
	r := &Request{Planner: c, kind: k, cluster: cl, nodes: k.Nodes(cl)}
	return r, r.Price()
}

// NodeCosts returns the cost of each node that a cluster's spec asks for, by name.
func (c *Planner) NodeCosts(cl *model.Cluster) (map[string]quota.Set, error) {
	r, err := c.priced(cl)
	if err != nil {
		return nil, err
	}
	costs := make(map[string]quota.Set, len(r.nodes))
	for i, n := range r.nodes {
		costs[n.Name] = r.costs[i]
	}
	return costs, nil
}

// CheckUpdate checks that a cluster's new settings fit its new flavors, and that the hosts have room for
// the first successor in each group. nodes are its VMs.
func (c *Planner) CheckUpdate(ctx context.Context, p *model.Project, cl *model.Cluster, nodes []*model.VM) error {
	all, err := c.priced(cl)
	if err != nil {
		return err
	}
	if err := checkSettings(all, kind.Describe(all.kind).SettingsIn(cl.Settings)); err != nil {
		return err
	}
	for _, name := range cl.GroupNames() {
		group := cl.Group(name)
		i := slices.IndexFunc(nodes, func(v *model.VM) bool { return v.Pool == name && group.Has(v.Number) && v.Flavor != group.Flavor })
		if i < 0 {
			continue
		}
		if err := c.checkSuccessor(ctx, p, cl, nodes, nodes[i]); err != nil {
			return err
		}
	}
	return nil
}

func (c *Planner) checkSuccessor(ctx context.Context, p *model.Project, cl *model.Cluster, nodes []*model.VM, old *model.VM) error {
	others := map[string]*model.VM{}
	for _, v := range nodes {
		others[v.Name] = v
	}
	delete(others, old.Name)
	r, err := c.MissingNodes(p, cl, others)
	if err != nil {
		return err
	}
	if err := succeed(ctx, r, old); err != nil {
		return err
	}
	return r.Ledger.CheckCapacity(ctx, r.placement())
}
