package swarm

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// overlayPort is the UDP port of Docker's VXLAN.
const overlayPort = 4789

// Decide works out the plan that every node should have, and returns what has to change.
func (Kind) Decide(v kind.View) kind.Decision {
	if v.Image == nil {
		return kind.Decision{Failed: model.Errorf(model.CodeImageNotFound, "image %s of cluster %s does not exist any more", v.Cluster.ImageID, v.Cluster.Name)}
	}
	c := newCluster(&v)
	var d kind.Decision
	var egress []model.Condition
	// There is no plan until the API's address and all secrets exist.
	endpoint := v.Addresses[kind.EndpointAddress]
	secrets := requests(c.Control.Nodes, endpoint)
	if endpoint.IsValid() {
		d.Issue = v.Missing(secrets)
	}
	issued := endpoint.IsValid() && len(d.Issue) == 0
	if issued {
		d.Forget = v.Outdated(secrets)
		egress = (&planner{Cluster: c, endpoint: endpoint, leaving: c.Leaving(c.Control)}).setPlans()
	}
	c.Decide(&d)
	c.Report(&d, lifecycle.Status{Progress: progress(c, issued), Conditions: append([]model.Condition{meshCondition(c.Wanted)}, egress...)})
	return d
}
