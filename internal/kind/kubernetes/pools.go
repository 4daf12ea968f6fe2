package kubernetes

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/autoscale"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	poolLabel = "pleiad.local/pool"
	zoneLabel = "topology.kubernetes.io/zone"
	// unbalancedLabel keeps a load balancer's addresses off a node.
	unbalancedLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

	observePods = "pods"
)

var _ kind.Autoscaler = Kind{}

// poolLabels returns the labels of a pool's nodes. Those of the default pool have none, as in
// clusters from before there were other pools.
func poolLabels(p model.Pool) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, p.Labels)
	if p.Name != nodespec.DefaultPool {
		labels[poolLabel] = p.Name
	}
	if p.Zone != "" {
		labels[zoneLabel] = p.Zone
	}
	return labels
}

// workerLabels returns the labels of one of a pool's nodes.
func workerLabels(p model.Pool, n *node) map[string]string {
	labels := poolLabels(p)
	if n.Node.VM.Networks[0].NoFloating {
		labels[unbalancedLabel] = unbalancedReason
	}
	return labels
}

// unbalancedReason tells Pleiad's unbalancedLabel from one that a pool has.
const unbalancedReason = "no-floating-address"

// generalWorkers returns how many workers the cluster's own services can spread over. It leaves out
// a node of each pool that may shrink, so that these services never keep an idle node.
func generalWorkers(c *model.Cluster) (count int) {
	for _, p := range c.Pools {
		switch {
		case len(p.Taints) > 0:
		case p.Autoscales():
			count += max(p.Count-1, p.Autoscaling.Min)
		default:
			count += p.Count
		}
	}
	return count
}

// registrationFlags make a kubelet register with labels and taints, so that no pod reaches the node
// before them. It leaves out the labels that the leader sets.
func registrationFlags(labels map[string]string, taints []model.Taint) string {
	byLeader := func(pair string) bool {
		return leadersLabel.MatchString(pair) && pair != unbalancedLabel+"="+unbalancedReason
	}
	pairs, texts := slices.DeleteFunc(labelTexts(labels), byLeader), taintTexts(taints)
	flags := ""
	if len(pairs) > 0 {
		flags += " --node-labels=" + strings.Join(pairs, ",")
	}
	if len(texts) > 0 {
		flags += " --register-with-taints=" + strings.Join(texts, ",")
	}
	return flags
}

const (
	labelName = `[A-Za-z0-9]([-\w.]*[A-Za-z0-9])?`
	dnsLabel  = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`
)

var (
	labelKey    = regexp.MustCompile(`^(` + dnsLabel + `(\.` + dnsLabel + `)*/)?` + labelName + `$`)
	labelValue  = regexp.MustCompile(`^(` + labelName + `)?$`)
	reservedKey = regexp.MustCompile(`(^|\.)(kubernetes\.io|k8s\.io|pleiad\.local)/`)
	// leadersLabel matches the start of the labels in these domains that are meant for administrators. A kubelet
	// refuses to start with some of them.
	leadersLabel = regexp.MustCompile(`^((node-role|node|([^/]+\.)?node-restriction)\.kubernetes\.io/|topology\.kubernetes\.io/region)`)
)

const rolePrefix = "node-role.kubernetes.io/"

// isReserved reports whether Kubernetes or Pleiad set a key of labels or taints.
func isReserved(field, key string) bool {
	switch {
	case key == masterTaint || key == rolePrefix+RoleMaster:
		return true
	case strings.HasPrefix(key, rolePrefix), field == "labels" && leadersLabel.MatchString(key):
		return false
	}
	return reservedKey.MatchString(key)
}

func validatePool(p model.Pool) error {
	for _, key := range slices.Sorted(maps.Keys(p.Labels)) {
		if err := validatePair("labels", key, p.Labels[key]); err != nil {
			return err
		}
	}
	for i, t := range p.Taints {
		if err := validatePair("taints", t.Key, t.Value); err != nil {
			return err
		}
		if !slices.Contains([]string{"NoSchedule", "PreferNoSchedule", "NoExecute"}, t.Effect) {
			return model.Errorf(model.CodeInvalidEntity, "taints: the effect must be NoSchedule, PreferNoSchedule or NoExecute (was %q)", model.Clip(t.Effect))
		}
		if slices.ContainsFunc(p.Taints[:i], func(o model.Taint) bool { return o.Key == t.Key && o.Effect == t.Effect }) {
			return model.Errorf(model.CodeInvalidEntity, "taints: %s has the effect %s twice", t.Key, t.Effect)
		}
	}
	return validatePair("zoneId", "zone", p.Zone)
}

func validatePair(field, key, value string) error {
	const rule = "at most 63 letters, digits, hyphens, dots and underscores, and start and end with a letter or digit"
	switch slash := strings.Index(key, "/"); {
	case !labelKey.MatchString(key) || slash > 253 || len(key[slash+1:]) > 63:
		return model.Errorf(model.CodeInvalidEntity, "%s: after an optional DOMAIN/, a key must have %s (was %q)", field, rule, model.Clip(key))
	case isReserved(field, key):
		return model.Errorf(model.CodeInvalidEntity, "%s: the key %s is reserved", field, key).WithAction("use your own domain or none, or %sNAME for a role of workers", rolePrefix)
	case !labelValue.MatchString(value) || len(value) > 63:
		return model.Errorf(model.CodeInvalidEntity, "%s: the value of %s must have %s (was %q)", field, key, rule, model.Clip(value))
	}
	return nil
}

// podObservations returns what the leader observes for autoscaling. There is nothing during a task,
// so the agent discards its result, and no decision is based on the state before the task.
func podObservations(c *model.Cluster, leader *kind.Node) []plan.Observation {
	if !c.Autoscales() || c.TaskID != "" {
		return nil
	}
	// The interval is also the time limit. After a failure, the leader gets more time until the next task.
	interval := 10 + c.WorkerCount/10
	failed := func(o plan.Observed) bool { return o.ID == observePods && o.Error != "" }
	slowed := func(o plan.Observation) bool { return o.ID == observePods && o.IntervalSeconds > interval }
	if leader.Report != nil && slices.ContainsFunc(leader.Report.Observed, failed) || leader.Plan != nil && slices.ContainsFunc(leader.Plan.Observe, slowed) {
		interval *= 3
	}
	return []plan.Observation{{ID: observePods, IntervalSeconds: interval, Argv: autoscale.Command(adminConf)}}
}

// Scale implements kind.Autoscaler.
func (Kind) Scale(v kind.View, flavors map[string]model.Capacity, memory kind.ScalingMemory) kind.Scaling {
	unknown := func(why string) kind.Scaling {
		return kind.Scaling{
			Memory:    memory,
			Condition: model.Condition{Type: model.ConditionAutoscaling, Status: "Unknown", Reason: "NotObserved", Message: why},
		}
	}
	c := newCluster(&v)
	if !c.Control.Responsive() {
		return unknown("the cluster has no leader that reports")
	}
	observed := c.Control.Leader.Node.Report.Observed
	i := slices.IndexFunc(observed, func(o plan.Observed) bool { return o.ID == observePods })
	if i < 0 {
		return kind.Scaling{Memory: memory}
	}
	if observed[i].Error != "" {
		return unknown("cannot list pods: " + model.Clip(observed[i].Error))
	}
	snapshot, err := autoscale.Parse(observed[i].Output)
	if err != nil {
		return unknown("cannot list pods: " + err.Error())
	}
	names := map[string][]string{}
	for _, n := range c.Workers {
		names[n.Spec.Pool] = append(names[n.Spec.Pool], n.Spec.Name)
	}
	var pools []autoscale.Pool
	for _, p := range v.Cluster.Pools {
		p.Labels = poolLabels(p)
		if p.Autoscales() && (v.Cluster.State != model.ClusterReady || len(c.Surplus) > 0) {
			p.Autoscaling.Min = p.Count // a cluster in trouble may only grow
		}
		settings, room := newNodeSettings(kubesettings.OfGroup(v.Cluster, p.Name)), flavors[p.Flavor]
		room.MilliCPU -= settings.Kubelet.Withheld("cpu", room.MilliCPU, kubesettings.Kubelet{})
		room.Memory -= settings.Kubelet.Withheld("memory", room.Memory*1000, kubesettings.Kubelet{}) / 1000
		pools = append(pools, autoscale.Pool{
			Pool: p, Nodes: names[p.Name], Capacity: room, MaxPods: settings.Kubelet.MaxPods, Shape: shortHash(p.Flavor + "\n" + settings.record),
		})
	}
	return autoscale.Decide(snapshot, pools, memory, v.Now)
}
