package etcdspace

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
)

// What users can do. While etcd refuses puts, Kubernetes can delete only those objects that it need
// not update first.
const (
	cleanUp          = "delete objects that you do not need, which the metric apiserver_resource_objects counts"
	actionNearlyFull = "Pleiad compacts and defragments etcd; if the warning stays, " + cleanUp
	actionDisk       = "free space on the disk of etcd's node, or on its host"
	actionNoSpace    = "Pleiad allows writes again about a minute after there is room; if they keep failing, " + cleanUp +
		"; you can still delete ConfigMaps, Secrets, Events and custom resources, but not pods or objects with finalizers"
)

// Condition describes the output of the Observation. The caller sets the times and the observer.
func Condition(output string) model.Condition {
	o, ok := parse(output)
	c := model.Condition{Type: ConditionType, Status: "False"}
	switch {
	case !ok:
		c.Status, c.Reason, c.Message = "Unknown", "NotObserved", "the size of etcd's database is not known"
		c.Action = "check that etcd is running"
		return c
	case o.alarm == alarmCorrupt:
		c.Reason, c.Message = "Corrupt", "etcd refuses requests, because the data of its members differs"
		c.Action = "restore the cluster from a backup"
		return c
	case o.alarm == alarmNoSpace:
		c.Reason, c.Action = "NoSpace", actionNoSpace
		c.Message = fmt.Sprintf("etcd refuses writes, because its database has reached the quota of %s", size(o.quota))
	case o.quotaPercent > 0:
		c.Reason, c.Action = "NearlyFull", actionNearlyFull
		c.Message = fmt.Sprintf("etcd's database takes at least %d%% of its quota of %s", o.quotaPercent, size(o.quota))
	case o.diskPercent > 0 && o.etcdFillsDisk:
		c.Reason, c.Action = "DiskNearlyFull", actionNearlyFull
		c.Message = fmt.Sprintf("etcd's disk is at least %d%% full", o.diskPercent)
	case o.diskPercent > 0:
		c.Reason, c.Action = "DiskNearlyFull", actionDisk
		c.Message = fmt.Sprintf("etcd's disk is at least %d%% full, mostly with other files", o.diskPercent)
		return c
	default:
		c.Status, c.Reason, c.Message = "True", "EnoughRoom", fmt.Sprintf("etcd's database takes less than 80%% of its quota of %s", size(o.quota))
		return c
	}
	if o.last.problem != "" {
		c.Message += "; the last attempt to free space stopped: " + o.last.problem
	}
	return c
}

func size(bytes int64) string {
	if bytes < 1<<30 {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%.3g GiB", float64(bytes)/(1<<30))
}
