package health

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

const conditionControlPlane = "ControlPlaneReady"

// OfCluster sums up the result of Check.
func OfCluster(f Facts) *model.Health {
	h := &model.Health{Status: model.HealthHealthy}
	for _, n := range f.Nodes {
		if n.Deleting || n.PowerOff {
			continue
		}

		h.Nodes++
		if ReadinessOf(f.Cluster, n) == NodeReady {
			h.ReadyNodes++
		}
	}

	if r := Check(f); !r.Healthy {
		first := r.Findings[0]
		h.Status, h.Problem, h.Action = illness(f.Cluster), first.Subject+": "+first.Message, first.Action
	}
	if h.Status == model.HealthUnknown && h.ReadyNodes > 0 { // the cluster answers, and only some of its control plane is silent
		h.Status = model.HealthDegraded
	}
	return h
}

// illness returns the status of a cluster that has a problem.
func illness(cl *model.Cluster) model.HealthStatus {
	control := model.ConditionOf(cl.Conditions, conditionControlPlane)
	switch {
	case cl.State == model.ClusterCreating || cl.State == model.ClusterPendingDelete:
		return model.HealthPending
	case control.Status == False && control.Reason != "NodesMissing", NeverReady(cl):
		return model.HealthDown
	case control.Status == Unknown:
		return model.HealthUnknown
	}
	return model.HealthDegraded
}

// OfHost returns nil for a host that is not registered yet.
func OfHost(h *model.Host) *model.Health {
	switch reachable := model.ConditionOf(h.Conditions, model.ConditionReachable); {
	case !h.IsRegistered():
		return nil
	case reachable.Status == False:
		return &model.Health{Status: model.HealthDown, Problem: reachable.Message, Action: "run 'pleiad host check " + cmp.Or(h.Name, h.ID) + "'"}
	}
	return ofConditions(h.Conditions)
}

// OfVM says whether a VM's host runs it. It returns nil for one that is not meant to run, and has no problem. host may be nil.
func OfVM(v *model.VM, host *model.Host) *model.Health {
	halted := slices.IndexFunc(v.Conditions, func(c model.Condition) bool { return c.Status == False && (c.Type == "Running" || c.Type == "Present") })
	started := v.State == model.VMStarted && !v.PowerOff && !v.Deleting
	switch {
	case v.State == model.VMError && v.Error != nil:
		return &model.Health{Status: model.HealthDown, Problem: v.Error.Message, Action: v.Error.Action}
	case halted >= 0:
		return &model.Health{Status: model.HealthDown, Problem: v.Conditions[halted].Message, Action: v.Conditions[halted].Action}
	case started && !host.Answers():
		return &model.Health{Status: model.HealthUnknown, Problem: "its host does not answer", Action: "ask an operator to check the host"}
	}

	if h := ofConditions(v.Conditions); started || h.Status != model.HealthHealthy {
		return h
	}
	return nil
}

func ofConditions(all []model.Condition) *model.Health {
	for _, c := range all {
		if c.Status == False && Rate(c) == Problem {
			return &model.Health{Status: model.HealthDegraded, Problem: cmp.Or(c.Message, c.Type+" is False"), Action: c.Action}
		}
	}
	return &model.Health{Status: model.HealthHealthy}
}
