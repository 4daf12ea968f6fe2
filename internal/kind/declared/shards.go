package declared

import (
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// This file has what differs for roles with sharded data. docs/reference/kind-shards.md describes it.

const (
	stepShed      = "shed"
	observeFewest = "fewest"
	// shedTimeout is the default for the script shed, in seconds.
	shedTimeout = 86400
)

var _ kind.Sharded = (*Kind)(nil)

// isSharded reports whether each node of the role has a share of the cluster's data.
func isSharded(r *role) bool { return r.Disk != nil && r.Disk.Sharded }

// isDependedOn reports whether other nodes of a role need to know when one does not serve.
func isDependedOn(r *role) bool { return r.hasLeader() || isSharded(r) }

// checkShards checks that a complete role has what sharded data needs, and nothing that assumes copies.
func checkShards(l *loader, path string, r *role) {
	s, sharded := &l.kind.spec, isSharded(r)
	hasBackups := sharded && l.kind.control() != nil && l.kind.control().Backup != nil

	for _, rule := range []struct {
		broken     bool
		key, cause string
	}{
		{sharded && r.Group == model.GroupService, "disk", "the nodes of a service cannot be sharded"},
		{sharded && r.Shed == nil, "shed", "a sharded role needs this script, which moves a node's data to the others"},
		{!sharded && r.Shed != nil && s.Defaults.Shed == nil, "shed", "this script is for sharded data; add disk.sharded, or remove the script"},
		{sharded && r.canReset(), "symptoms", "the remedy reset needs a node with the same data, which a sharded role does not have"},
		{hasBackups && r.Backup == nil, "backup", "each sharded node writes a part of a backup; add this script"},
		{hasBackups && (!s.streams() || s.Backups.Log), "backup", "a backup in parts needs backups.format, and cannot have a change log"},
		{r.Fewest != nil && s.firstRole(isSharded) == nil, "fewest", "this script is for sharded data; add disk.sharded, or remove the script"},
	} {
		if rule.broken {
			l.errorf(path+"."+rule.key, "%s", rule.cause)
		}
	}
}

// shedSteps returns the step with which a leaving node gives its share to the others, if it should and can.
func shedSteps(c *cluster, n *node, in scope) []plan.Step {
	isForced := c.View.Cluster.ForceDrain

	switch {
	case n.Did(stepShed), n.ToldTo(stepShed) && !isForced: // with that plan, it no longer counts as a member
		return told(n, stepShed)
	case isForced, !n.Sharded, !n.Member, n.Unhealthy(), lifecycle.HasSuccessor(c.Cluster, n):
		return nil
	}

	shed := c.roleOf(n).Shed
	step := shed.step(in, stepShed, "Move the data to the other nodes")
	if shed.Timeout == 0 {
		step.Command.TimeoutSeconds = shedTimeout
	}
	return []plan.Step{step}
}

// hasTurnToJoin reports whether no other node must join first. Sharded nodes take turns across their groups.
func hasTurnToJoin(c *cluster, n *node) bool {
	if !n.Sharded {
		return !c.roleOf(n).hasLeader() || n == c.groupOf(n).NextToJoin()
	}

	isPrepared := func(o *node) bool {
		awaitsPredecessor := c.Predecessors(o).Any(func(p *node) bool { return p.Known })
		return lifecycle.HasReported(o) && !c.awaitsDisk(o) && !awaitsPredecessor
	}
	return admitted(n) || lifecycle.MayTakeShard(c.Cluster, n, isPrepared)
}

// partNodes returns the ids of the nodes that add a part to the backup that the leader begins.
func partNodes(c *cluster) (ids []string, _ error) {
	if n := lifecycle.AbsentShard(c.Cluster); n != nil {
		name := c.View.Cluster.Name
		return nil, model.Errorf(model.CodeStateError, "a backup of cluster %s needs a part from each node, and %s is down, joins or leaves", name, n.Spec.Name).
			WithAction("try again when 'pleiad node list %s' shows that all nodes are Ready", name)
	}

	for _, n := range c.All {
		if n.Sharded && n.Member && n != c.Control.Leader {
			ids = append(ids, n.Node.VM.ID)
		}
	}
	return ids, nil
}

func fewestObservations(r *role, in scope) []plan.Observation {
	if r.Fewest == nil || r.Group != model.GroupControlPlane {
		return nil
	}
	return []plan.Observation{{ID: observeFewest, IntervalSeconds: lifecycle.ObserveEvery, Argv: r.Fewest.exec(in)}}
}

// IsSharded implements kind.Sharded.
func (k *Kind) IsSharded(c *model.Cluster, group string) bool {
	for _, n := range k.Nodes(c) {
		if n.Pool == group {
			return isSharded(k.role(n.Role))
		}
	}
	return k.spec.firstRole(isSharded) != nil // the pool has been emptied or removed
}

// StartsTogether implements kind.Sharded.
func (k *Kind) StartsTogether(group string) bool {
	r := k.control()
	return group == "" && isSharded(r) && r.Together
}

// CheckShards implements kind.Sharded. It uses the leader's last observation, so the script shed must check again.
func (k *Kind) CheckShards(v kind.View, remaining int) error {
	for line := range strings.Lines(newCluster(k, &v).Control.Look(observeFewest).Output) {
		number, finding, _ := strings.Cut(strings.TrimSpace(line), " ")
		if fewest, err := strconv.Atoi(number); err == nil && remaining < fewest {
			cause, advice, _ := strings.Cut(model.ClipBytes(finding, maxReviewText), "; ")
			return model.Errorf(model.CodeStateError, "cluster %s needs at least %d nodes with data, and would have %d: %s",
				v.Cluster.Name, fewest, remaining, cause).WithAction("%s", advice)
		}
	}
	return nil
}

// Shards implements kind.Sharded.
func (k *Kind) Shards(c *model.Cluster) (count int) {
	for i := range k.spec.Roles {
		if r := &k.spec.Roles[i]; isSharded(r) {
			count += r.count(c)
		}
	}
	return count
}
