package declared

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

const conditionTemplates = "TemplatesValid"

// reporter tells users about a cluster whose plans are set.
type reporter struct{ *cluster }

// progress reports on each operation. issued is set if all secrets exist.
func (c reporter) progress(issued bool) map[string]kind.Progress {
	ops, control := c.kind.spec.operations(), c.Control
	created, joined := c.Wanted.Count(hasAddress), c.Workers.Count(lifecycle.IsMember)
	complete := control.Up() && c.InCharge(control, c.Wanted).Every(lifecycle.IsMember) && (control.Leader.Done(stepNodes) || !control.Leader.Planned(stepNodes))
	joining := fmt.Sprintf("%d of %d workers joined", joined, len(c.Workers))
	if len(c.Workers) == 0 {
		joining = fmt.Sprintf("%d of %d nodes joined", c.Wanted.Count(lifecycle.IsMember), len(c.Wanted))
	}
	all := map[string]kind.Progress{
		ops.initiate: nodestate.Progress(true, created == len(c.Wanted) && issued, fmt.Sprintf("%d of %d nodes have an address", created, len(c.Wanted))),
		ops.control: nodestate.Progress(created > 0 && (ops.service == "" || c.Service.Up()), control.Serving() == len(control.Wanted) && !c.restoring(),
			c.ControlPlaneStatus()),
		ops.workers: nodestate.Progress(control.Up(), complete, c.Details(ops.workers, joining, "")),
	}
	if ops.service != "" {
		cond := c.serviceCondition()
		all[ops.service] = nodestate.Progress(created > 0, c.Service.Serving() == len(c.Service.Wanted), cond.Message)
	}
	return all
}

// conditions returns those that only kinds in folders have, or that they observe in their own way.
func (c reporter) conditions() (all []model.Condition) {
	if len(c.Service.Wanted) > 0 {
		all = append(all, c.serviceCondition())
	}
	for _, spec := range c.kind.spec.Conditions {
		if spec.Sound == "" {
			all = append(all, c.declaredCondition(spec))
		}
	}
	return slices.Concat(all, essentialsConditions(c.cluster), pressureConditions(c.cluster), reviewConditions(c.cluster))
}

func (c reporter) serviceCondition() model.Condition {
	g, name := c.Service, c.ServiceRole
	works := func(n *node) bool { return n.Up && !n.Troubled() && n.Health.Responsive() && !n.Health.Gone() }
	cond := nodestate.CountCondition(strings.ToUpper(name[:1])+name[1:]+"Ready", g.Wanted.Count(works), len(g.Wanted), name+" nodes are ready")
	switch n := g.Wanted.First(func(n *node) bool { return !works(n) }); {
	case n == nil:
	case !n.Up:
		cond.Message += "; " + c.Activity(n)
	default:
		cond.Reason, cond.Action = "NodesMissing", n.Symptoms.Advice
		cond.Message += "; " + n.Spec.Name + ": " + cmp.Or(n.Symptoms.Cause, n.Complaint.Text, "it does not report")
	}
	return c.Confirm(cond, g.Sight)
}

func (c reporter) declaredCondition(spec conditionSpec) model.Condition {
	cond := model.Condition{Type: spec.Type, Status: "Unknown", Reason: "Waiting", Message: cmp.Or(spec.Waiting, "no node has reported yet")}
	in := c.shared(c.kind)
	for _, n := range c.Wanted.Where(lifecycle.HasReported) {
		in.Node = c.facts(n)
		for _, one := range spec.Cases {
			if in.holds(one.When) {
				cond.Status, cond.Reason, cond.Message = one.Status, one.Reason, in.render(one.Message)
				break
			}
		}
		if cond.Status == "False" {
			break
		}
	}
	return cond
}

// noteEndpoint corrects the condition of a control plane whose nodes work while none serves the endpoint.
func (c reporter) noteEndpoint(d *kind.Decision) {
	i := slices.IndexFunc(d.Conditions, func(cond model.Condition) bool { return cond.Type == lifecycle.ConditionControlPlane })
	if cond := &d.Conditions[i]; cond.Status == "True" && c.Control.Sight.Has(seenNoEndpoint) {
		cond.Status, cond.Reason, cond.Message = "False", "NotServing", "nothing answers at "+c.Endpoint
		cond.Action = "if it does not recover, read 'pleiad node logs " + c.Control.Leader.Spec.Name + "'"
	}
}

// publishReadEndpoint waits until all nodes have the image that offers it, or no longer does.
func (c reporter) publishReadEndpoint(d *kind.Decision) {
	url, mixed := c.kind.spec.Endpoint.readURL(c.View.Host()), c.Wanted.Any(func(n *node) bool { return n.Health.Outdated() })
	if d.Endpoint == "" || mixed || url == c.View.Cluster.ExtendedProperties[model.PropertyReadEndpoint] {
		return
	}
	if d.Publish == nil {
		d.Publish = map[string]string{}
	}
	d.Publish[model.PropertyReadEndpoint] = url
}

// noteTemplates withholds all plans if a template has failed, because they are incomplete.
func (c reporter) noteTemplates(d *kind.Decision) {
	cond := model.Condition{Type: conditionTemplates, Status: "True", Reason: "Rendered", Message: "all templates of the cluster's type work", Time: c.View.Now}
	if c.failure != nil {
		err := brokenKind(c.kind, c.failure)
		d.Noted, d.Apply, d.Ready, d.Failed = nil, nil, false, err
		cond.Status, cond.Reason, cond.Message, cond.Action = "False", "TemplateFails", err.Message, err.Action
	} else if model.ConditionOf(c.View.Cluster.Conditions, conditionTemplates).Type == "" {
		return
	}
	d.Conditions = append(d.Conditions, cond)
}
