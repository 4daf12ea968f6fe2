package lifecycle

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
)

// spreadConditions names a host whose loss would cost a group its quorum. The condition stays True,
// because the cluster works, and an installation with two hosts has no other choice.
func (c assessor) spreadConditions() []model.Condition {
	cond := model.Condition{Type: model.ConditionVotersPlaced, Status: "True", Reason: "Spread", Message: "no host has a majority of several voters"}
	for _, g := range []*Group{c.Control, c.Service} {
		voters := g.Wanted.Where(func(n *Node) bool { return n.Voter })
		crowd := largestCrowd(voters)
		if len(g.Wanted) < 3 || 2*len(crowd) <= len(g.Wanted) {
			continue
		}
		other := 5
		if len(g.Wanted) >= other {
			other = 3
		}
		cond.Reason = model.ReasonMajorityOnOneHost
		cond.Message = fmt.Sprintf("host %s has a majority of the voters (%s), so its loss would stop the cluster", crowd[0].Node.VM.Host, listOf(crowd.Names()))
		cond.Action = fmt.Sprintf("once three hosts have room, run 'pleiad cluster resize %s --role %s=%d', and then resize back to %d",
			c.View.Cluster.Name, crowd[0].Spec.Role, other, len(g.Wanted))
		if g == c.Control && c.FixedSize {
			cond.Action = "its number of voters is fixed; once three hosts have room, move with 'pleiad cluster create --name NAME --from-backup BACKUP'"
		}
		return []model.Condition{cond}
	}
	if model.ConditionOf(c.View.Cluster.Conditions, cond.Type).Type == "" {
		return nil
	}
	return []model.Condition{cond}
}

// largestCrowd returns the most nodes that are known to share a machine.
func largestCrowd(nodes Nodes) (largest Nodes) {
	byHost := map[string]Nodes{}
	for _, n := range nodes {
		if n.Node == nil || n.Node.VM.HostID == "" || n.Node.HostSpreads {
			continue
		}
		host := n.Node.VM.HostID
		if byHost[host] = append(byHost[host], n); len(byHost[host]) > len(largest) {
			largest = byHost[host]
		}
	}
	return largest
}
