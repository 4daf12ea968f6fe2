package backups

import (
	"cmp"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestChooseBase(t *testing.T) {
	type facts struct {
		cluster      *model.Cluster
		next, newest *model.ClusterBackup
	}
	ready := func(id string, size int64) *model.ClusterBackup {
		return &model.ClusterBackup{Meta: model.Meta{ID: id}, Size: size, Scheduled: true, State: model.StateReady, LogID: "log"}
	}
	for name, tt := range map[string]struct {
		change func(facts)
		want   string
	}{
		"a scheduled backup":       {func(facts) {}, "full"},
		"a manual backup":          {func(f facts) { f.next.Scheduled = false }, "manual"},
		"the last one failed":      {func(f facts) { f.cluster.Conditions[0].Status = "False" }, ""},
		"the log is new":           {func(f facts) { f.next.LogID = "new" }, ""},
		"the base is old":          {func(f facts) { f.next.CreatedTime = maxBaseAge.Milliseconds() }, ""},
		"the base would be pruned": {func(f facts) { f.cluster.BackupSchedule.Keep = 2 }, ""},
		"increments have grown":    {func(f facts) { f.newest.Size = 6 }, ""},
	} {
		full, manual, increment := ready("full", 10), ready("manual", 10), ready("increment", 5)
		manual.Scheduled, increment.BaseID = false, full.ID
		f := facts{&model.Cluster{Conditions: []model.Condition{{Type: model.ConditionBackedUp, Status: "True"}}}, ready("next", 0), increment}
		tt.change(f)
		got := cmp.Or(chooseBase(f.cluster, f.next, []*model.ClusterBackup{f.newest, manual, full}), &model.ClusterBackup{})
		if got.ID != tt.want {
			t.Errorf("%s: got the base %q, want %q", name, got.ID, tt.want)
		}
	}
}
