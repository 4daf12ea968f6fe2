package declared

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// Decide works out the plan that every node should have, and returns what has to change.
func (k *Kind) Decide(v kind.View) kind.Decision {
	if err := lifecycle.MissingImage(v); err != nil {
		return kind.Decision{Failed: err}
	}
	c := newCluster(k, &v)
	if d, waits := lifecycle.Revive(c.Cluster, c.reviveStep); waits {
		reporter{c}.noteTemplates(&d)
		return d
	}
	var secrets []kind.Request
	if c.endpoint.IsValid() { // the certificates name it
		secrets = c.requests()
	}
	var egress []model.Condition
	var issued bool
	d := c.Decide(secrets, func(d *kind.Decision) { egress, issued = c.setPlans(d), true })
	lifecycle.Retire(c.Cluster, &d, true)
	s := reporter{c}
	c.Report(&d, lifecycle.Status{Progress: s.progress(issued), Conditions: append(s.conditions(), egress...)})
	d.Holders, d.Conversion = holders(c), conversionProgress(c)
	s.noteEndpoint(&d)
	s.publishReadEndpoint(&d)
	c.rollout.report(&d)
	if c.handover != nil {
		lifecycle.AwaitHandover(&d, c.handover)
	}
	s.noteTemplates(&d)
	return d
}
