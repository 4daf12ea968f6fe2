package swarm

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/model"
)

// overlayPort is the UDP port of Docker's VXLAN.
const overlayPort = 4789

// Decide works out the plan that every node should have, and returns what has to change.
func (Kind) Decide(v kind.View) kind.Decision {
	if v.Image == nil {
		return kind.Decision{Failed: model.Errorf(model.CodeImageNotFound, "image %s of cluster %s does not exist any more", v.Cluster.ImageID, v.Cluster.Name)}
	}
	nodes := newNodeSet(&v)
	control := newControlPlane(&v, nodes)
	quorum := &quorum{managers: control.managers}
	removal := &removal{cluster: v.Cluster, nodes: nodes, control: control, quorum: quorum}
	repair := &repair{cluster: v.Cluster, nodes: nodes, control: control, quorum: quorum}
	planner := &planner{view: &v, nodes: nodes, control: control, quorum: quorum, removal: removal}
	status := &status{view: &v, nodes: nodes, control: control, quorum: quorum, repair: repair}

	var d kind.Decision
	// There is no leader and no plan until the API's address and all secrets exist.
	if control.endpoint.IsValid() {
		secrets := requests(control.managers, control.endpoint)
		if d.Issue = v.Missing(secrets); len(d.Issue) == 0 {
			d.Forget = v.Outdated(secrets)
			control.findLeader()
			status.issued = true
			status.egress = planner.setPlans()
		}
	}
	d.Stop, d.Remove, d.Replace = removal.stoppable(), removal.removable(), repair.replacements()
	rules := firewall.New(v, overlayPort)
	for _, n := range nodes.all {
		rules.Protect(&n.State)
		n.Tell(&d)
	}
	status.report(&d)
	return d
}
