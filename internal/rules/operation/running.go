package operation

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Running returns what a cluster is doing, and what waits for its turn. What users have asked for comes first.
// task is the cluster's own task, or nil. Scheduled backups and restore tests hold nothing up, and are left out.
func Running(cl *model.Cluster, task *model.Task) []model.ClusterOperation {
	var l list
	if task != nil {
		l.add(task.Operation, task.ID, task.Change())
	}
	if a := cl.Action; a != nil {
		l.add(model.OpRunAction, a.TaskID, a.Name)
	}
	if r := cl.Restart; r != nil {
		l.add(model.OpRestartNode, r.TaskID, "")
	}
	if r := cl.Rotation; r != nil {
		l.add(model.OpRotateKeys, r.TaskID, "")
	}
	if c := cl.UpgradeCheck; c != nil {
		l.add(model.OpCheckUpgrade, c.TaskID, "to "+c.Version)
	}
	if b := cl.Backup; b != nil && b.HoldsUntil != 0 {
		l.add(model.OpCreateBackup, b.TaskID, "")
	}
	if t := cl.RestoreTest; t != nil && t.TaskID != "" && !cl.EndsRestoreTest() {
		l.add(model.OpTestRestore, t.TaskID, "")
	}
	if cl.AwaitsLastBackup() && task != nil {
		l[0].WaitsFor = Named(model.OpCreateBackup).Title
		return l
	}
	if cl.State == model.ClusterPendingDelete {
		return l
	}

	for _, d := range cl.Disruptions {
		l.addDisruption(cl, d)
	}
	if len(cl.NodesToEvacuate) > 0 && l.find(model.OpEvacuateNode) == nil {
		l.add(model.OpEvacuateNode, "", cl.NodesToEvacuate[0]+" must leave its host")
	}

	for i := range l {
		l[i].WaitsFor = l.obstacle(cl, l[i])
	}
	return l
}

type list []model.ClusterOperation

func (l *list) add(name, taskID, detail string) {
	*l = append(*l, model.ClusterOperation{Operation: name, Title: Named(name).Title, TaskID: taskID, Detail: detail})
}

func (l list) find(name string) *model.ClusterOperation {
	if i := slices.IndexFunc(l, func(o model.ClusterOperation) bool { return o.Operation == name }); i >= 0 {
		return &l[i]
	}
	return nil
}

// addDisruption notes a node in its operation. A disruption that has outlived its task is left to the cluster's
// next one. If there is none, Pleiad ends it in the background.
func (l *list) addDisruption(cl *model.Cluster, d model.Disruption) {
	owner := l.find(d.Operation)
	switch isOrphan := owner == nil && Named(d.Operation).Class != Background; {
	case isOrphan && cl.TaskID != "":
		owner = &(*l)[0]
	case isOrphan:
		d.Operation = model.OpRepairNode
		owner = l.find(d.Operation)
	}

	if owner == nil {
		l.add(d.Operation, "", "")
		owner = &(*l)[len(*l)-1]
	}
	if len(owner.Nodes) == 0 && owner.Detail == "" {
		owner.Detail = d.String()
	}
	if len(owner.Nodes) < model.MaxNotReadyNodes && !slices.Contains(owner.Nodes, d.Node) {
		owner.Nodes = append(owner.Nodes, d.Node)
	}
}

// obstacle returns the title of the operation that another one is waiting for, or "".
func (l list) obstacle(cl *model.Cluster, o model.ClusterOperation) string {
	isHeld := func(d model.Disruption) bool {
		return !d.Granted() && slices.Contains(o.Nodes, d.Node) && cl.Backup.Involves(d.NodeID)
	}
	backup := l.find(model.OpCreateBackup)
	if backup != nil && cl.Disruptions.First(isHeld) != nil {
		return backup.Title
	}

	if o.Operation == model.OpRotateKeys && l[0].Operation != o.Operation {
		return l[0].Title
	}

	takeTurns := []string{model.OpRestartNode, model.OpRunAction, model.OpEvacuateNode, model.OpChangeClusterVersion}
	if !slices.Contains(takeTurns, o.Operation) || len(o.Nodes) > 0 {
		return ""
	}
	for _, other := range l {
		if other.Operation != o.Operation && (len(other.Nodes) > 0 || o.TaskID == "" && other.TaskID == cl.TaskID) {
			return other.Title
		}
	}
	if backup != nil && cl.Restart != nil && cl.Backup.Involves(cl.Restart.NodeID) {
		return backup.Title
	}
	return ""
}

// IsIdle reports whether Pleiad may start an operation of its own accord: the cluster is ready, and none of its nodes is down or leaving.
func IsIdle(cl *model.Cluster) bool {
	disturbs := func(o model.ClusterOperation) bool {
		return o.Operation != model.OpCreateBackup && len(o.Nodes)+len(o.TaskID) > 0
	}
	return cl.State == model.ClusterReady && cl.TaskID == "" && !slices.ContainsFunc(Running(cl, nil), disturbs)
}
