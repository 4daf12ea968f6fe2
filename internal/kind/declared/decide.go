package declared

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// Decide works out the plan that every node should have, and returns what has to change.
func (k *Kind) Decide(v kind.View) kind.Decision {
	if v.Image == nil {
		return kind.Decision{Failed: model.Errorf(model.CodeImageNotFound, "image %s of cluster %s does not exist any more", v.Cluster.ImageID, v.Cluster.Name)}
	}
	c := newCluster(k, &v)
	var d kind.Decision
	var egress []model.Condition
	// There is no plan until the endpoint's address and all secrets exist.
	secrets := c.requests()
	if c.endpoint.IsValid() {
		d.Issue = v.Missing(secrets)
	}
	issued := c.endpoint.IsValid() && len(d.Issue) == 0
	if issued {
		d.Forget = v.Outdated(secrets)
		egress = c.setPlans()
	}
	c.Decide(&d)
	s := reporter{c}
	c.Report(&d, lifecycle.Status{Progress: s.progress(issued), Conditions: append(s.conditions(), egress...)})
	s.noteEndpoint(&d)
	s.noteTemplates(&d)
	return d
}
