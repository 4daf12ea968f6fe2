package operation

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestTableHasEveryCell(t *testing.T) {
	for _, running := range All {
		if running.Class == "" {
			continue
		}
		if got := len(conflicts[running.Class]); got != len(Columns) {
			t.Errorf("the row %s has %d cells, want %d", running.Class, got, len(Columns))
		}
		if isSpecial := running.Class == Creation || running.Class == Undo; !isSpecial && !slices.Contains(Columns, running.Class) {
			t.Errorf("got no column for the %s", running.Title)
		}
	}
}

func evacuation(granted int64) model.Disruptions {
	return model.Disruptions{{
		NodeID: "0", Node: "db-0", Operation: model.OpEvacuateNode, Reason: "it must leave host h1", Leaves: true, Successor: "db-3", GrantedTime: granted,
	}}
}

func TestRunning(t *testing.T) {
	upgrade := &model.Task{ID: "t", Operation: model.OpChangeClusterVersion}
	upgrading := model.Disruptions{{Node: "db-1", Operation: upgrade.Operation, Reason: "it is old", Leaves: true, Successor: "db-4"}}
	backup := &model.RunningBackup{NodeID: "0", TaskID: "b", HoldsUntil: 1}

	for name, c := range map[string]struct {
		cluster model.Cluster
		task    *model.Task
		want    string
	}{
		"an idle cluster":    {want: ""},
		"a scheduled backup": {cluster: model.Cluster{Backup: &model.RunningBackup{}}, want: ""},
		"an evacuation": {
			cluster: model.Cluster{Disruptions: evacuation(1)},
			want:    "evacuation (db-0 is being replaced by db-3, because it must leave host h1)",
		},
		"a restart behind an evacuation": {
			cluster: model.Cluster{Disruptions: evacuation(1), Restart: &model.RunningRestart{TaskID: "r"}},
			want:    "restart after evacuation; evacuation (db-0 is being replaced by db-3, because it must leave host h1)",
		},
		"an evacuation behind a backup": {
			cluster: model.Cluster{Disruptions: evacuation(0), Backup: backup},
			want:    "backup; evacuation (db-0 is being replaced by db-3, because it must leave host h1) after backup",
		},
		"an evacuation behind an upgrade": {
			cluster: model.Cluster{TaskID: "t", Disruptions: upgrading, NodesToEvacuate: []string{"db-0"}}, task: upgrade,
			want: "upgrade (db-1 is being replaced by db-4, because it is old); evacuation (db-0 must leave its host) after upgrade",
		},
		"what a failed upgrade has left": {
			cluster: model.Cluster{Disruptions: upgrading},
			want:    "repair (db-1 is being replaced by db-4, because it is old)",
		},
	} {
		var got []string
		for _, o := range Running(&c.cluster, c.task) {
			got = append(got, strings.TrimSuffix(o.String()+" after "+o.WaitsFor, " after "))
		}
		if text := strings.Join(got, "; "); text != c.want {
			t.Errorf("%s: got %q, want %q", name, text, c.want)
		}
	}
}

func TestRefusalNamesTheRunningOperation(t *testing.T) {
	cl := &model.Cluster{Meta: model.Meta{Name: "db"}, State: model.ClusterResizing, TaskID: "t1"}
	running := Running(cl, &model.Task{ID: "t1", Operation: model.OpChangeClusterVersion})

	got := model.AsError(Admit(cl, running, model.OpResizeCluster))
	if got.Message != "cluster db is busy with its upgrade, so the resize cannot begin" || !strings.Contains(got.Action, "'pleiad task cancel t1'") {
		t.Errorf("got %v, want the upgrade and the command that cancels it", got)
	}
	if err := Admit(cl, running, model.OpChangeClusterVersion); err != nil {
		t.Errorf("got %v, want another upgrade to supersede this one", err)
	}
}
