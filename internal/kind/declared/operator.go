package declared

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// refusalSpec is a rule for the settings that a node can work with.
type refusalSpec struct {
	Setting string `yaml:"setting"`
	When    string `yaml:"when" input:"text"`
	Message string `yaml:"message" input:"text ..1024"`
}

type operator struct{ kind *Kind }

// Operator implements kind.Operable.
func (k *Kind) Operator() kind.Operator { return operator{k} }

// Fit implements kind.Fitter.
func (k *Kind) Fit(c *model.Cluster, settings []model.ClusterSetting, n kind.NodeSpec, size model.Capacity) error {
	return operator{k}.fit(c, settings, nodeFacts{Role: n.Role, Pool: n.Pool, DiskMB: n.DataDisk.SizeGB << 10, MemoryMB: int(size.Memory >> 20)}, n.Flavor)
}

func (o operator) fit(c *model.Cluster, settings []model.ClusterSetting, n nodeFacts, flavor string) error {
	if f := o.kind.role(n.Role).Flavor; f != nil && n.MemoryMB < f.MinimumMemoryMB && n.MemoryMB > 0 {
		return model.Errorf(model.CodeInvalidEntity, "flavor %s has %d MB of memory, and a %s needs at least %d", flavor, n.MemoryMB, n.Role, f.MinimumMemoryMB).
			WithAction("choose a larger flavor; 'pleiad flavor list' shows them")
	}

	var failure error
	in := o.kind.newScope(&kind.View{Cluster: c}, &failure)
	in.Node = n
	for _, r := range o.kind.spec.Refusals {
		asked := slices.ContainsFunc(settings, func(s model.ClusterSetting) bool { return s.Name == r.Setting })
		if asked && in.holds(r.When) {
			return model.Errorf(model.CodeInvalidEntity, "settings.%s does not fit a %s of flavor %s: %s", r.Setting, n.Role, flavor, in.render(r.Message)).
				With("setting", r.Setting).WithAction("choose another value of %s, or a larger flavor", r.Setting)
		}
	}
	if failure != nil {
		return brokenKind(o.kind, failure)
	}
	return nil
}

func (o operator) LoginProgress(v kind.View) kind.Progress {
	c := newCluster(o.kind, &v)
	if n := c.All.First(func(n *node) bool { return n.Member && len(c.roleOf(n).kind.spec.Access.LoginRoles) == 0 }); n != nil {
		return nodestate.Progress(true, false, n.Spec.Name+" still has an image without logins")
	}
	return progressOf(c, func(n *node) []plan.Step {
		if !n.ToldTo(stepFiles) {
			return nil
		}
		return slices.Concat([]plan.Step{filesStep(c, n, c.scopeOf(n))}, told(n, stepReload))
	})
}

func (o operator) GrowthProgress(v kind.View) kind.Progress {
	c := newCluster(o.kind, &v)
	return progressOf(c, func(n *node) []plan.Step { return growSteps(n, c.roleOf(n)) })
}

// progressOf reports whether all members that may be running have done some steps.
func progressOf(c *cluster, stepsOf func(*node) []plan.Step) kind.Progress {
	for _, n := range c.All.Where(func(n *node) bool { return n.Member && !n.Health.Gone() }) {
		for _, step := range stepsOf(n) {
			switch r := cmp.Or(n.Node.Report.Result(step.ID), &plan.StepResult{}); {
			case n.Did(step.ID) && nodestate.SameWork(*n.Told(step.ID), step):
			case !n.Health.Responsive():
				return nodestate.Progress(true, false, n.Spec.Name+" does not report")
			case r.Error != "":
				return nodestate.Progress(true, false, n.Spec.Name+": "+step.Title+": "+r.Error)
			default:
				return nodestate.Progress(true, false, n.Spec.Name+": "+step.Title)
			}
		}
	}
	return nodestate.Progress(true, true, "")
}

func (o operator) ShortOfSpace(v kind.View) bool {
	return newCluster(o.kind, &v).Wanted.Where(lifecycle.HasReported).Any(func(n *node) bool {
		return slices.ContainsFunc(diskspace.Shortages(n.Spec.Name, n.Look(diskspace.ObservationID).Output), diskspace.Shortage.OnDataDisk)
	})
}
