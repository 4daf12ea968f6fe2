package admission

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Preview shows what a valid spec would create, and what is missing for it. It stores nothing.
func (c *Planner) Preview(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (p model.ClusterPreview, err error) {
	r := &Request{Planner: c}
	if r.project, err = store.Lookup(c.Store, store.Projects, projectID, model.CodeProjectNotFound); err != nil {
		return p, err
	}
	if err := r.plan(spec); err != nil {
		return p, err
	}
	missing, err := r.prerequisites(ctx)
	if err != nil {
		return p, err
	}
	hasHost := len(missing) == 0 || model.AsError(missing[0]).Data["step"] != model.SetupHost
	unpriced := r.sumCosts()
	missing = append(missing, unpriced...)
	_, ofAddOns := addons.Needs(r.image.Node, r.cluster)
	if r.cost, err = r.cost.Add(ofAddOns); err != nil {
		return p, err
	}
	if len(unpriced) == 0 {
		if err := checkFit(r); err != nil {
			return p, err
		}
		missing = append(missing, ledger.CheckQuota(r.project, r.cost))
	}
	if len(unpriced) == 0 && hasHost {
		missing = append(missing, r.Ledger.CheckCapacity(ctx, r.placement()))
	}
	missing = append(missing, r.checkAddresses(), checkRules(r))
	for _, address := range r.given {
		missing = append(missing, ledger.CheckGiven(c.Store, r.subnet, address))
	}
	if other, err := store.Clusters.FindName(c.Store, store.Key(projectID, spec.Name)); err == nil {
		missing = append(missing, model.Errorf(model.CodeNameTaken, "the project already has a cluster named %s", other.Name).WithAction("choose another name"))
	}
	p = model.ClusterPreview{Cluster: *r.cluster, Cost: r.cost.Lines(), Nodes: []model.NodePreview{}, Shortages: []model.Error{}}
	p.Cluster.ID, p.Cluster.CreatedTime = "", 0
	p.Differences = r.source.Differences(kind.Describe(r.kind), r.cluster)
	if len(r.absent) > 0 {
		p.Incomplete = r.refuseIncomplete(ctx)
	}
	for _, err := range missing {
		if err != nil {
			p.Shortages = append(p.Shortages, *c.Explain(err))
		}
	}
	for _, n := range r.nodes {
		p.Nodes = append(p.Nodes, model.NodePreview{Name: n.Name, Role: n.Role, Flavor: n.Flavor})
	}
	p.Quota, err = ledger.ProjectQuota(c.Store, r.project, r.cost)
	return p, err
}

// Refusal returns the error with which a request with these shortages is refused, or nil if there are none.
func Refusal(missing []model.Error) error {
	var all shortages
	for _, shortage := range missing {
		all = append(all, &shortage)
	}
	return all.err()
}
