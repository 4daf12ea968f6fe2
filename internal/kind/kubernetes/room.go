package kubernetes

import (
	"cmp"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/quantity"
	"github.com/pleiad/pleiad/internal/model"
)

// controlPlaneCPU is what the pods of a control plane node request, in thousandths of a CPU.
const controlPlaneCPU = 850

var _ kind.Fitter = Kind{}

// Fit refuses reservations that take more than half of a node, or the CPU of the control plane's pods.
func (Kind) Fit(c *model.Cluster, _ []model.ClusterSetting, n kind.NodeSpec, size model.Capacity) error {
	if n.Role == RoleEtcd {
		return nil
	}
	kubelet := newNodeSettings(kubesettings.OfGroup(c, n.Pool)).Kubelet
	for _, r := range []struct {
		name     string
		capacity int64
	}{{"cpu", size.MilliCPU}, {"memory", size.Memory * 1000}, {"ephemeral-storage", int64(c.NodeDiskGB()) << 30 * 1000}} {
		most, limit := r.capacity/2, "more than half of its "+r.name
		if left := max(r.capacity-controlPlaneCPU, 0); r.name == "cpu" && n.Role == RoleMaster && left < most {
			most, limit = left, "CPU that the control plane needs"
		}
		if kubelet.Withheld(r.name, r.capacity, kubesettings.Kubelet{}) > most {
			return model.Errorf(model.CodeInvalidEntity, "the settings do not fit a %s of flavor %s: systemReserved, kubeReserved and evictionHard take %s", n.Role, n.Flavor, limit).
				WithAction("reserve less, choose a larger flavor, or set them only for a pool with 'pleiad cluster pool update CLUSTER POOL --set NAME=VALUE'")
		}
	}
	return nil
}

// checkRoom returns an error if a kubelet with new settings would stop pods, which it does without regard to
// disruption budgets. facts is the output of checkSettingsScript.
func checkRoom(node string, kubelet kubesettings.Kubelet, facts string) *model.Error {
	seen := map[string]map[string]string{"capacity": {}, "requested": {}, "systemReserved": {}, "evictionHard": {}}
	for line := range strings.Lines(facts) {
		if words := strings.Fields(line); len(words) == 3 && seen[words[0]] != nil {
			seen[words[0]][words[1]] = words[2]
		}
	}
	defaults := kubesettings.Kubelet{SystemReserved: seen["systemReserved"], EvictionHard: seen["evictionHard"]}
	amount := func(fact, resource string) int64 {
		milli, _ := quantity.Milli(seen[fact][resource]) // a missing fact refuses nothing
		return milli
	}
	if most := int64(cmp.Or(kubelet.MaxPods, kubesettings.DefaultMaxPods)); amount("requested", "pods") > most*1000 {
		return model.Errorf(model.CodeInvalidEntity, "node %s runs %s pods, more than the %d of maxPods", node, seen["requested"]["pods"], most).With("node", node)
	}
	for _, resource := range []string{"cpu", "memory"} {
		capacity := amount("capacity", resource)
		if capacity > 0 && amount("requested", resource) > capacity-kubelet.Withheld(resource, capacity, defaults) {
			return model.Errorf(model.CodeInvalidEntity, "the pods on node %s request %s of %s, more than the new reservations leave", node, seen["requested"][resource], resource).
				With("node", node)
		}
	}
	return nil
}
