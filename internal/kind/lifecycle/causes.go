package lifecycle

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// This file has the conditions that name why nodes do not work. Each appears when that first happens.

func isHalted(n *Node) bool {
	return n.Node != nil && !n.Node.VM.PowerOff && n.Health.HostFault() != ""
}

// haltConditions names the nodes that their hosts do not run.
func (c assessor) haltConditions() []model.Condition {
	halted := c.Wanted.Where(isHalted)
	if len(halted) == 0 {
		return c.recovered(model.ConditionNodesRunning, "no host keeps a node from running")
	}

	first := halted[0]
	return []model.Condition{{
		Type: model.ConditionNodesRunning, Status: "False", Reason: first.Node.Halt.Reason,
		Message: first.Health.HostFault() + likewise(halted[1:]), Action: c.haltAdvice(first),
	}}
}

func (c assessor) haltAdvice(n *Node) string {
	onHost := cmp.Or(n.Node.Halt.Action, "ask an operator to remove the cause on host "+n.Node.VM.Host) + "; Pleiad keeps trying"
	if servicer(c).replaceRisk(n) != nil {
		return onHost
	}
	return onHost + "; to give up the node, run 'pleiad node replace " + n.Spec.Name + "'"
}

func hasCrash(n *Node) bool { return n.Crash != nil }

// crashing returns the nodes on which a program keeps crashing. Without a quorum, that is no cause but a result.
func (c assessor) crashing() Nodes {
	isAway := func(n *Node) bool { return !n.alive() }
	if lacksMajority(c.Control, isAway) || lacksMajority(c.Service, isAway) {
		return nil
	}
	return slices.Concat(c.Service.Wanted, c.Control.Wanted, c.Workers).Where(hasCrash)
}

// crashConditions names the first program that keeps crashing. The others may depend on it.
func (c assessor) crashConditions() []model.Condition {
	crashing := c.crashing()
	if len(crashing) == 0 {
		return c.recovered(model.ConditionProgramsRunning, "no program is known to keep crashing")
	}

	first := crashing[0]
	message := first.Crash.On(first.Spec.Name)
	if first.Symptoms.Advice != "" {
		message += "; " + first.Symptoms.Cause
	}
	return []model.Condition{{
		Type: model.ConditionProgramsRunning, Status: "False", Reason: "Crashing", ObserverID: first.Node.VM.ID,
		Message: message + likewise(crashing[1:]), Action: cmp.Or(first.Symptoms.Advice, c.crashAdvice(first)),
	}}
}

func (c assessor) crashAdvice(n *Node) string {
	spec := c.View.Cluster
	read := "read 'pleiad node logs " + n.Spec.Name + " --unit " + n.Crash.Name + "'"
	switch pool := spec.Pool(n.Spec.Pool); {
	case outage(c).mayHaveLostData(n):
		return read + "; if the data is damaged, run 'pleiad cluster recover " + spec.Name + " --backup " + model.NewestBackup + "'"
	case pool != nil && len(pool.Settings) > 0:
		return read + "; if a setting is the cause, change it with 'pleiad cluster pool update " + spec.Name + " " + pool.Name + " --set NAME=VALUE'"
	case servicer(c).replaceRisk(n) == nil:
		return read + "; unless a setting is the cause, run 'pleiad node replace " + n.Spec.Name + "'"
	}
	return read + ", and remove the cause"
}

// mayHaveLostData reports whether the program with the data crashes on all voters, so that only a backup helps.
func (c outage) mayHaveLostData(n *Node) bool {
	losesData := func(n *Node) bool { return n.Crash != nil && n.Crash.KeepsData && n.Unhealthy() }
	return c.Restorable && n.group == c.Control && losesData(n) && c.Control.Nodes.Where(isVoter).Every(losesData)
}

// recovered returns a condition that is True again, or none if the cluster has never had it.
func (c assessor) recovered(condition, message string) []model.Condition {
	if model.ConditionOf(c.View.Cluster.Conditions, condition).Type == "" {
		return nil
	}
	return []model.Condition{{Type: condition, Status: "True", Reason: "AllNodes", Message: message}}
}

// likewise names the other nodes that have a problem, as the end of a message.
func likewise(others Nodes) string {
	if len(others) == 0 {
		return ""
	}
	return "; also affected: " + listOf(others.Names())
}
