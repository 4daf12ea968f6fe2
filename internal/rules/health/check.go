package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// slowStep is how long a step of a task may run before it counts as waiting.
	slowStep = 5 * time.Minute
	// backupGrace covers the wait for a cluster's first backup, and the time that a backup takes.
	backupGrace = 15 * time.Minute
	// notReady starts the message about a node.
	notReady = "not Ready"
)

// Facts are what Check needs to know about a cluster.
type Facts struct {
	// Now is in milliseconds since the Unix epoch.
	Now int64
	// Cluster is the result of Observe.
	Cluster *model.Cluster
	Nodes   []*model.VM
	// Tasks are the cluster's tasks, the oldest first.
	Tasks []*model.Task
	// Backups may include those of other clusters.
	Backups []*model.ClusterBackup
	// CanBackUp is set if the cluster's type is known to have backups.
	CanBackUp bool
	// UndoIsOff is set if the installation keeps nothing that is deleted.
	UndoIsOff bool
	// BackupLimit is how many bytes of backups the project can keep, or 0 if that is unknown. LimitAdvice says how to raise it.
	BackupLimit int64
	LimitAdvice string
}

// The result of a check, and its parts.
type (
	Report  = model.HealthReport
	Finding = model.HealthFinding
)

func problem(kind, subject, message, action string) Finding {
	return Finding{Severity: Problem, Kind: kind, Subject: subject, Message: message, Action: action}
}

func note(kind, subject, message, action string) Finding {
	return Finding{Severity: Note, Kind: kind, Subject: subject, Message: message, Action: action}
}

// Check lists what is wrong with a cluster, and what to do about it.
func Check(f Facts) Report {
	all := f.task()
	// Nobody expects a cluster to work before it is built, or while it is being deleted.
	if state := f.Cluster.State; state != model.ClusterCreating && Watched(f.Cluster) && !NeverReady(f.Cluster) {
		conditions, nodes, others := f.conditions(), f.nodes(), slices.Concat(f.addOns(), f.backups(), f.backupRoom(), f.undo())
		if causes := f.causes(); len(causes) > 0 {
			all = slices.Concat(f.withResults(causes, slices.Concat(conditions, nodes, others)), all)
		} else {
			all = slices.Concat(all, oncePerNode(conditions, nodes), others)
		}
		all = append(all, f.keys()...)
	}
	if i := slices.IndexFunc(f.Cluster.Conditions, lostQuorum); i >= 0 && Watched(f.Cluster) {
		all = append([]Finding{f.findingOf(f.Cluster.Conditions[i])}, f.causes()...) // all others follow, and their advice would not work
	}
	r := Report{ID: f.Cluster.ID, Name: f.Cluster.Name, Healthy: true, Findings: []Finding{}}
	for _, severity := range []Severity{Problem, Note} {
		for _, finding := range all {
			if finding.Severity == severity {
				r.Findings = append(r.Findings, finding)
				r.Healthy = r.Healthy && severity != Problem
			}
		}
	}
	return r
}

func (f Facts) since(at int64) time.Duration { return time.Duration(f.Now-at) * time.Millisecond }

func (f Facts) task() []Finding {
	cl := f.Cluster
	if Failed(cl) {
		return []Finding{withConsequences(cl, f.failure())}
	}
	if cl.TaskID == "" && cl.State == model.ClusterReady {
		return nil
	}
	running := note("task", string(cl.State), "in progress", named(cl, "see 'pleiad cluster tasks CLUSTER'"))
	if cl.State == model.ClusterCreating || cl.State == model.ClusterPendingDelete {
		running.Severity = Problem // it cannot be used
	}
	at := slices.IndexFunc(f.Tasks, func(t *model.Task) bool { return t.ID == cl.TaskID })
	if at < 0 {
		return []Finding{running}
	}
	task := f.Tasks[at]
	running.Subject, running.Action = task.Operation, "follow it with 'pleiad task monitor "+task.ID+"'"
	var waits []string
	for _, s := range task.Steps {
		if s.State != model.TaskStarted {
			continue
		}
		waits = append(waits, cmp.Or(s.Progress, s.Operation))
		if f.since(cmp.Or(s.StartedTime, s.QueuedTime)) > slowStep {
			running.Severity, running.Message = Problem, "waiting"
			running.Action = "remove what it waits for, and follow it with 'pleiad task monitor " + task.ID + "'"
		}
	}
	if len(waits) > 0 {
		running.Message += ": " + strings.Join(waits, "; ")
	}
	return []Finding{running}
}

// failure describes the task that has left the cluster in an error state.
func (f Facts) failure() Finding {
	cl := f.Cluster
	failed := problem("task", string(cl.State), "failed: "+cl.ErrorReason, named(cl, "remove the cause, and run 'pleiad cluster resume CLUSTER'"))
	if cl.State == model.ClusterFatalError {
		failed.Action = "delete the cluster, and create it again"
	}
	for _, task := range slices.Backward(f.Tasks) {
		for _, s := range task.Steps {
			for _, cause := range s.Errors {
				if strings.Contains(cl.ErrorReason, cause.Message) {
					failed.Subject, failed.Message, failed.Action = task.Operation, "failed: "+cause.Message, cmp.Or(thenResume(cl, cause.Action), failed.Action)
					return failed
				}
			}
		}
	}
	return failed
}

// thenResume completes the advice of a task's error, after which the cluster would still wait.
func thenResume(cl *model.Cluster, action string) string {
	if action == "" || cl.State != model.ClusterRecoverableError || strings.Contains(action, "'pleiad cluster resume") {
		return action
	}
	if before, after, says := strings.Cut(action, "resume the cluster"); says {
		return before + named(cl, "run 'pleiad cluster resume CLUSTER'") + after
	}
	return action + named(cl, "; to go on, run 'pleiad cluster resume CLUSTER'")
}

func (f Facts) conditions() (all []Finding) {
	for _, c := range f.Cluster.Conditions {
		if c.Reason == model.ReasonMajorityOnOneHost {
			all = append(all, note("condition", c.Type, c.Message, c.Action))
		}
		severity := SeverityOf(c.Type)
		if c.Status == True || severity == Note && Stale(c) || isCause(c) || followsFromFailure(f.Cluster, c) {
			continue
		}
		all = append(all, f.findingOf(c))
	}
	slices.SortFunc(all, func(a, b Finding) int { return strings.Compare(a.Subject, b.Subject) })
	return all
}

func (f Facts) findingOf(c model.Condition) Finding {
	if c.AwaitsFirstBackup() && !f.Cluster.BackupSchedule.Disabled {
		return note("condition", c.Type, c.Status+": "+c.Message, "Pleiad takes one within five minutes")
	}

	finding := problem("condition", c.Type, c.Status+": "+cmp.Or(c.Message, c.Reason), ActionOf(f.Cluster, c))
	finding.Severity = Rate(c)
	if b := NewestBackup(f.Cluster, f.Backups); b != nil && strings.Contains(c.Action, "--backup "+b.ID) {
		finding.Message += "; the newest backup is " + spanText(f.since(b.CreatedTime)) + " old"
	}
	return finding
}

func lostQuorum(c model.Condition) bool { return c.Reason == model.ReasonQuorumLost }

func (f Facts) addOns() (all []Finding) {
	for _, a := range f.Cluster.AddOns {
		h := a.Health
		if h.Status == True {
			continue
		}
		finding := problem("add-on", a.Name, strings.TrimSuffix(h.Reason+": "+h.Message, ": "),
			cmp.Or(h.Action, named(f.Cluster, "look at its pods, and at its values in 'pleiad cluster add-on list CLUSTER'")))
		if changing := a.Removing || h.Reason == model.AddOnPending; changing && f.since(h.Time) <= slowStep {
			finding.Severity, finding.Action = Note, "wait for the change"
		}
		all = append(all, finding)
	}
	return all
}

func (f Facts) nodes() (all []Finding) {
	for _, n := range f.Nodes {
		if n.Deleting || n.PowerOff || ReadinessOf(f.Cluster, n) != NodeNotReady {
			continue // it is being removed, or the condition NodesReady says why nothing is known
		}
		finding := problem("node", n.Name, notReady, named(f.Cluster, actionRepair))
		if Failed(f.Cluster) && mentions(f.Cluster.ErrorReason, n.Name) {
			continue
		}
		if n.State != model.VMStarted {
			finding.Message += "; its VM is " + string(n.State)
		}
		if n.Error != nil {
			finding.Message, finding.Action = finding.Message+": "+n.Error.Message, cmp.Or(n.Error.Action, finding.Action)
		}
		all = append(all, finding)
	}
	return all
}

func (f Facts) backups() []Finding {
	cl := f.Cluster
	if !f.CanBackUp {
		return nil
	}
	if cl.BackupSchedule.Disabled {
		return []Finding{note("backup", "Backups", "scheduled backups are off", named(cl, "turn them on with 'pleiad cluster backup schedule CLUSTER --on'"))}
	}
	var newest int64
	if b := NewestBackup(cl, f.Backups); b != nil {
		newest = b.CreatedTime
	}
	finding := problem("backup", "Backups", "the cluster has no backup", named(cl, actionBackUp))
	interval := cl.BackupSchedule.Interval()
	switch {
	case newest == 0 && f.since(cl.CreatedTime) > backupGrace:
		return []Finding{finding}
	case newest > 0 && f.since(newest) > interval+backupGrace:
		finding.Message = fmt.Sprintf("the newest backup is %s old, but one is due every %s", spanText(f.since(newest)), spanText(interval))
		return []Finding{finding}
	}
	return nil
}

// backupRoom warns before a backup fails for its size. Manual backups, which include the last one before a deletion, get half of the limit.
func (f Facts) backupRoom() []Finding {
	newest := NewestBackup(f.Cluster, f.Backups)
	if f.BackupLimit == 0 || newest == nil || newest.Size < f.BackupLimit/2*4/5 {
		return nil
	}

	message := fmt.Sprintf("the newest backup has %d MiB, and the project can keep %d MiB of backups, half of that in manual ones",
		newest.Size>>20, f.BackupLimit>>20)
	return []Finding{note("backup", "Backups", message, "before the data grows further, ask an operator to "+f.LimitAdvice)}
}

func (f Facts) undo() []Finding {
	if !f.UndoIsOff {
		return nil
	}
	action := fmt.Sprintf("ask an operator to run 'pleiad deployment update --undo-days %d'", model.DefaultUndoDays)
	return []Finding{note("undo", "Undo", "undo is off, so deleted disks and volumes are gone at once", action)}
}

func spanText(d time.Duration) string {
	if d < time.Minute {
		return "less than a minute"
	}
	if d < 2*time.Hour {
		return model.Count(int(d.Minutes()), "minute")
	}
	return model.Count(int(d.Hours()), "hour")
}
