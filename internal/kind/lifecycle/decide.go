package lifecycle

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// MissingImage returns an error if a cluster's image is gone, without which nothing can be decided.
func MissingImage(v kind.View) *model.Error {
	if v.Image != nil {
		return nil
	}
	return model.Errorf(model.CodeImageNotFound, "image %s of cluster %s does not exist any more", v.Cluster.ImageID, v.Cluster.Name)
}

// Decide requests the missing secrets. Once they and the addresses exist, it calls setPlans. The
// decision has the plans that have changed, and the nodes to stop, delete and replace.
func (c *Cluster) Decide(secrets []kind.Request, setPlans func(*kind.Decision)) kind.Decision {
	d := kind.Decision{Issue: c.View.Missing(secrets)}
	if c.View.Addresses[kind.EndpointAddress].IsValid() && len(d.Issue) == 0 && !awaitsAddresses(c) {
		d.Forget = c.View.Outdated(secrets)
		setPlans(&d)
		ownEndpoint{c}.extendPlans()
		recovery{c}.remember()
	}
	d.Stop, d.Remove, d.Replace = remover{c}.stoppable(), remover{c}.removable(), replacer{c}.replacements()
	d.Noted, d.Ended, d.Targets = c.Budget.noted, c.Budget.ended, ownEndpoint{c}.targets()
	settled := c.View.Cluster.State != model.ClusterCreating
	for _, n := range c.All {
		if n.Member && settled {
			n.MoveTo(nodestate.LaneNetwork, firewall.Step, egress.StepDNS, egress.StepTime, egress.StepFiles, egress.StepApply, egress.StepBack)
			n.MoveTo(nodestate.LaneNetwork, floating.StepTargets, floating.StepFollow)
		}
		n.watch(c.software, settled && c.View.Cluster.Restore == nil)
		n.Tell(&d)
	}
	return d
}

// awaitsAddresses reports whether a host has yet to assign an address that the founding of the cluster
// needs. A cluster that is up does not wait, because each later node joins by itself.
func awaitsAddresses(c *Cluster) bool {
	return !c.Control.Up() && c.Wanted.Any(func(n *Node) bool {
		founding := !c.EverUp || !isWorker(n)
		return founding && n.Node != nil && n.Node.VM.AwaitsAddresses()
	})
}
