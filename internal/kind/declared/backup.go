package declared

import (
	"cmp"
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The leader of the control plane takes a backup, and loads one into the running cluster. So a
// restore replaces no node, unless it is part of a recovery.

const (
	backupFile = "/var/lib/pleiad/backup"
	// backupTimeout is the default for each step that handles a backup, in seconds.
	backupTimeout = 3600

	stepSave        = "save"
	stepUnpack      = "unpack"
	stepLoad        = "load"
	stepReconfigure = "reconfigure"
	// These variables make the steps run again for each backup and each restore.
	backupVariable  = "BACKUP"
	restoreVariable = "RESTORE"
)

type backupFacts struct{ id, base, restore, time, mark, scratch string }

// streams reports whether backups pass through pipes, and not through backupFile.
func (s *spec) streams() bool { return s.Backups.Format != "" }

var extensionFormat = newFormat(`[a-z0-9]{1,10}(\.[a-z0-9]{1,10}){0,2}`, "the extension of a file without the first dot, such as tar.gz")

func checkBackups(l *loader, m kind.BackupMethod) {
	if m != (kind.BackupMethod{}) {
		l.checkFormat("backups.format", m.Format, extensionFormat)
	}
	if m.Incremental && !m.Log {
		l.errorf("backups.incremental", "only a change log tells Pleiad that a cluster still has the data of a backup; add changeLog")
	}
}

// appendBackup adds the running backup to the plans of its nodes, where a failure cannot affect the cluster.
func (p *planner) appendBackup() {
	if p.View.Cluster.Backup == nil {
		return
	}

	for _, n := range p.All.Where(hasAddress) {
		if len(n.Plan.Steps) > 0 {
			n.Append(nodestate.LaneBackup, p.backupSteps(n)...)
		}
	}
}

// backupSteps returns the steps of the running backup, if this node takes it.
func (c *cluster) backupSteps(n *node) []plan.Step {
	running, save := c.View.Cluster.Backup, c.roleOf(n).Backup
	if !running.Involves(n.Node.VM.ID) || save == nil {
		return nil
	}
	in := c.scopeOf(n)
	in.backup = backupFacts{id: running.BackupID, base: running.BaseID}
	if c.View.Cluster.RestoreTestInterval() > 0 {
		in.backup.mark = running.BackupID
	}

	step := nodestate.WithVariable(save.step(in, stepSave, "Save the cluster's data"), backupVariable, running.BackupID)
	step.Command.TimeoutSeconds = cmp.Or(save.Timeout, backupTimeout)
	if in.kind.spec.streams() {
		if told := n.Told(stepSave); told != nil && told.Transfer != nil && told.Transfer.BackupID == running.BackupID {
			return []plan.Step{*told} // a change of the cluster must not restart it
		}
		step.Command, step.Transfer = nil, &plan.Transfer{BackupID: running.BackupID, From: step.Command, Upload: true, TimeoutSeconds: step.Command.TimeoutSeconds}
		return []plan.Step{step}
	}
	return []plan.Step{pinned(n, step, backupVariable), {ID: "upload-backup", Title: "Upload the backup",
		Transfer: &plan.Transfer{BackupID: running.BackupID, Path: backupFile, Upload: true, TimeoutSeconds: backupTimeout}}}
}

// restoreSteps returns the leader's steps for the running restore.
func (p *planner) restoreSteps(n *node, in scope) []plan.Step {
	running, r := p.View.Cluster.Restore, p.roleOf(n)
	begun := n.ToldTo(stepUnpack) || n.ToldTo(stepLoad)
	if running == nil || r.Restore == nil || p.joinsBeforeLoad() && !begun && !p.Wanted.Every(lifecycle.IsMember) {
		return nil
	}
	started := fmt.Sprint(running.StartedTime)
	// The backup may have replaced what the script has set up.
	reconfigure := nodestate.WithVariable(r.Configure.step(in, stepReconfigure, "Configure "+r.kind.spec.Words.Cluster+" again"), restoreVariable, started)
	in.backup = backupFacts{id: running.BackupID, base: running.BaseID, restore: started, time: running.Target.String()}
	run := func(s *script, id, title string) plan.Step {
		step := nodestate.WithVariable(s.step(in, id, title), restoreVariable, started)
		step.Command.TimeoutSeconds = cmp.Or(s.Timeout, backupTimeout)
		return pinned(n, step, restoreVariable)
	}
	fetch := plan.Step{ID: "download-backup/" + started, Title: "Download the backup",
		Transfer: &plan.Transfer{BackupID: running.BackupID, Path: backupFile, TimeoutSeconds: backupTimeout}}
	if r.Unpack != nil {
		if fetch = run(r.Unpack, stepUnpack, "Unpack the backup"); !n.Node.Report.Done(fetch) {
			return []plan.Step{fetch} // see BeforeRestore
		}
	}
	return []plan.Step{fetch, run(r.Restore, stepLoad, "Load the backup"), reconfigure}
}

// restoring reports whether the leader has yet to finish a restore or a conversion. Services may stop for that, so
// nodes are not observed meanwhile: a remedy or another leader would disturb it.
func (c *cluster) restoring() bool {
	running, leader := c.View.Cluster.Restore, c.Control.Leader
	if running == nil || leader == nil {
		return running != nil || isConverting(c.View.Cluster)
	}
	return !leader.Did(stepReconfigure) || nodestate.Variable(leader.Told(stepReconfigure), restoreVariable) != fmt.Sprint(running.StartedTime)
}

// restoredSteps wait until a member works with the restored or converted data.
func (p *planner) restoredSteps(n *node, in scope) []plan.Step {
	step := restoredStep(p.View.Cluster)
	if step == "" || p.restoring() || !n.Member {
		return nil
	}
	return p.roleOf(n).serveSteps(in, step)
}

// pinned returns the version of a step that a node has done while a variable had the same value, so
// that a change of the cluster's nodes does not repeat it.
func pinned(n *node, step plan.Step, variable string) plan.Step {
	if nodestate.Variable(n.Told(step.ID), variable) != nodestate.Variable(&step, variable) {
		return step
	}
	return n.Once(step)
}
