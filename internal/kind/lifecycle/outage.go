package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// outage recognizes the loss of a quorum, and plans the recovery. Only a user can start one: the voters may
// still return, with changes that a recovery would lose.
type outage struct{ *Cluster }

func isVoter(n *Node) bool { return n.Voter && n.Departure != Dismissed }

// lacksMajority reports whether a group has voters, of which at least half are down.
func lacksMajority(g *Group, down func(*Node) bool) bool {
	voters := g.Nodes.Where(isVoter)
	return len(voters) > 0 && 2*voters.Count(down) >= len(voters)
}

// witnesses returns the nodes of a group that have served, and still report.
func witnesses(g *Group) Nodes { return g.Nodes.Where(func(n *Node) bool { return n.Up && n.alive() }) }

// failed reports whether a voter does not serve. A silent agent is not enough if the others find the node well.
func failed(n *Node) bool {
	if n.alive() {
		return n.Unhealthy()
	}
	return n.Health.Gone() || n.Health.HostFault() != "" || n.Complaint.Text != "" || witnesses(n.group).Every((*Node).Unhealthy)
}

func longAbsent(n *Node) bool { return n.absent() && failed(n) }

// broken returns the groups that do not work for lack of voters. The service is first.
func (c outage) broken() (groups []*Group) {
	waiting := recovery(c).next()
	isDown := func(g *Group) bool { return lacksMajority(g, failed) || waiting != nil && waiting.group == g }
	if isDown(c.Service) {
		groups = append(groups, c.Service)
	}
	keepsData := !c.Stateless || c.Control.Wanted.Any(func(n *Node) bool { return n.Spec.DataDisk.SizeGB > 0 })
	if isDown(c.Control) || keepsData && len(witnesses(c.Control)) == 0 {
		groups = append(groups, c.Control)
	}
	return groups
}

// NeedsRecovery reports whether a cluster's nodes cannot load a backup, because most voters are away or a recovery
// has not brought the cluster back yet.
func NeedsRecovery(c *Cluster) bool {
	away := func(n *Node) bool { return !n.alive() && failed(n) }
	return lacksMajority(c.Control, away) || recovery{c}.next() != nil || c.View.Cluster.Restore.Rebuilds()
}

// PlanRecovery implements kind.Recoverer.
func PlanRecovery(c *Cluster, op model.ClusterRecoverOperation) (r kind.Recovery, _ error) {
	spec, groups := c.View.Cluster, outage{c}.broken()
	switch {
	case spec.Restore.Rebuilds() && op.BackupID == "":
		return r, model.Errorf(model.CodeStateError, "cluster %s is already being rebuilt from a backup", spec.Name).
			WithAction("wait for its task, or resume it if it has failed; to start again, pass --backup")
	case len(groups) == 0 && !spec.Restore.Rebuilds():
		return r, model.Errorf(model.CodeStateError, "cluster %s has not lost a quorum", spec.Name).
			WithAction("see 'pleiad cluster check %s'; if nodes have just failed, try again in a minute", spec.Name)
	case op.BackupID != "":
		return kind.Recovery{Obstacle: "a backup was chosen"}, nil
	case outage{c}.startsOver(groups[0]):
		return r, model.Errorf(model.CodeStateError, "a new node will take over the data disk of cluster %s, without loss", spec.Name).
			WithAction("wait for that; if 'pleiad cluster check %s' says that the disk is lost, pass --backup", spec.Name)
	}

	if err := (outage{c}).checkDataIsLost(groups[0]); err != nil {
		return r, err
	}
	return outage{c}.chooseSurvivors(groups, op.Survivors)
}

// checkDataIsLost refuses a recovery that would take a backup, while a sound disk has newer data.
func (c outage) checkDataIsLost(g *Group) error {
	spec := c.View.Cluster
	excused := func(n *Node) bool {
		return n.Interruption.InTime(c.View.Now) && n.Interruption.Operation != model.OpRepairNode
	}
	if n := g.Nodes.First(excused); n != nil && !lacksMajority(g, func(n *Node) bool { return failed(n) && !excused(n) }) {
		return model.Errorf(model.CodeStateError, "node %s", n.Interruption).WithAction("%s; if it cannot start, pass --backup", c.waitAdvice())
	}
	if len(witnesses(g)) > 0 {
		return nil
	}

	if n := g.Wanted.Where(hasData).First(func(n *Node) bool { return HasReported(n) && n.alive() }); n != nil {
		err := model.Errorf(model.CodeStateError, "node %s is starting with the data of cluster %s", n.Spec.Name, spec.Name)
		if d := c.Budget.records.First(func(d model.Disruption) bool { return d.Successor == n.Spec.Name }); d != nil {
			err.Message += ": " + d.String()
		}
		return err.WithAction("%s; if it cannot start, pass --backup", c.waitAdvice())
	}

	if only := c.vanishedHolder(g); only != nil {
		return model.Errorf(model.CodeStateError, "the data disk of node %s has the data of cluster %s", only.Spec.Name, spec.Name).
			WithAction("%s; if that disk is lost, pass --backup", c.shrinkAdvice())
	}
	return nil
}

func (c outage) waitAdvice() string {
	spec := c.View.Cluster
	if task := cmp.Or(spec.TaskID, spec.SideTaskID()); task != "" {
		return "wait for it with 'pleiad task monitor " + task + "'"
	}
	return "wait for it"
}

// hasData reports whether a node has, or will get, a data disk with the cluster's data.
func hasData(n *Node) bool { return n.Node != nil && n.Spec.DataDisk.SizeGB > 0 && !n.Node.LacksData }

// vanishedHolder returns the only node with the data of a control plane that was growing, if its VM is gone.
func (c outage) vanishedHolder(g *Group) *Node {
	holders := g.Wanted.Where(hasData)
	if g == c.Control && len(g.Wanted) > 1 && len(holders) == 1 && holders[0].Node.Missing {
		return holders[0]
	}
	return nil
}

func (c outage) shrinkAdvice() string {
	return "run 'pleiad cluster resize " + c.View.Cluster.Name + " --control-plane 1', so that a new node takes over the data disk"
}

// chooseSurvivors picks one node of each group, and prefers those that the user has named.
func (c outage) chooseSurvivors(groups []*Group, named []string) (r kind.Recovery, _ error) {
	spec := c.View.Cluster
	var survivors, candidates Nodes
	for _, g := range groups {
		fit, obstacle := revivable(g)
		mostReport := !lacksMajority(g, func(n *Node) bool { return !n.alive() })
		switch {
		case obstacle != "" && c.Restorable && len(witnesses(g)) > 0: // a backup would destroy newer data
			return r, model.Errorf(model.CodeStateError, "cluster %s cannot continue from a node: %s", spec.Name, obstacle).WithAction("%s", c.advice(g))
		case obstacle != "":
			return kind.Recovery{Obstacle: obstacle}, nil
		case len(named) == 0 && c.mayHaveLostData(fit[0]):
			return r, model.Errorf(model.CodeStateError, "cluster %s cannot continue from a node: %s", spec.Name, fit[0].Crash.On(fit[0].Spec.Name)).
				WithAction("if its data is damaged, pass --backup with one from 'pleiad cluster backup list %s'", spec.Name)
		case mostReport && len(named) == 0 && spec.Recovery == nil:
			return r, model.Errorf(model.CodeStateError, "most voters of cluster %s still report, so it may recover without loss", spec.Name).
				WithAction("follow 'pleiad cluster check %s'; if their data is damaged, pass --backup, or --from with one of %s", spec.Name, listOf(fit.Names()))
		}
		chosen := fit.First(func(n *Node) bool { return slices.Contains(named, n.Spec.Name) })
		survivor := cmp.Or(chosen, fit.First(func(n *Node) bool { return n.Duty == model.DutyPrimary }), fit[0])
		survivors, candidates = append(survivors, survivor), append(candidates, fit...)
		r.Abandoned = append(r.Abandoned, ids(g.Nodes.Where(func(n *Node) bool { return n != survivor }))...)
	}
	for _, name := range named {
		if !slices.Contains(survivors.Names(), name) {
			return r, model.Errorf(model.CodeInvalidEntity, "survivors: the cluster cannot continue from %q", model.Clip(name)).
				WithAction("choose one node of a role among %s", listOf(candidates.Names()))
		}
	}
	r.Survivors = ids(survivors)
	return r, nil
}

// revivable returns the nodes that could continue alone, or why there is none.
func revivable(g *Group) (_ Nodes, obstacle string) {
	left := witnesses(g)
	if len(left) == 0 {
		return nil, "no " + g.Wanted[0].Spec.Role + " node has survived"
	}
	if fit := left.Where(func(n *Node) bool { return n.Revivable }); len(fit) > 0 {
		return fit, ""
	}
	return nil, "the image of " + left[0].Spec.Name + " has no script to continue alone"
}

// explain rewrites the conditions of the control plane and the nodes once a majority of a group has been absent for minutes.
func (c outage) explain(cond, nodes *model.Condition) {
	for _, g := range []*Group{c.Service, c.Control} {
		if !c.EverUp || !lacksMajority(g, longAbsent) || c.startsOver(g) {
			continue
		}
		voters := g.Nodes.Where(isVoter)
		if cond.Action = c.advice(g); nodes.Status != "True" {
			nodes.Action = cond.Action
		}
		if len(witnesses(g)) == 0 {
			return // the server may be the one that is cut off
		}
		lost := voters.Where(longAbsent).Names()
		cond.Status, cond.Reason = "False", model.ReasonQuorumLost
		cond.Message = fmt.Sprintf("%s has lost its quorum: %d of %d voters are down (%s)", c.Quorum, len(lost), len(voters), strings.Join(lost, ", "))
		return
	}
}

// startsOver reports whether a new node will take over the data disk of the only voter.
func (c outage) startsOver(g *Group) bool {
	leavesOrIsDown := func(n *Node) bool { return !n.Wanted || n.Health.Inactive() }

	return g == c.Control && c.Stateless && !g.Wanted.Any(LacksData) && g.Nodes.Where(isVoter).Every(leavesOrIsDown)
}

func (c outage) advice(g *Group) string {
	const first = "start the missing nodes or their hosts; if they are lost for good, "
	_, obstacle := revivable(g)
	switch {
	case c.vanishedHolder(g) != nil:
		return c.shrinkAdvice()
	case obstacle == "" || g == c.Control && c.Restorable && len(witnesses(g)) == 0:
		return first + "run 'pleiad cluster recover " + c.View.Cluster.Name + "'"
	case g == c.Control && c.Restorable:
		return first + "give up the survivors' data with 'pleiad cluster recover " + c.View.Cluster.Name + " --backup BACKUP'"
	case c.Restorable:
		return first + "run 'pleiad cluster create --from-backup BACKUP', because " + obstacle
	}
	return first + "create a new cluster, because " + obstacle
}
