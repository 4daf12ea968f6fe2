package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const now = int64(1_800_000_000_000)

func ago(d time.Duration) int64 { return now - d.Milliseconds() }

func TestObserve(t *testing.T) {
	recent, old, changed := ago(MaxAge), ago(MaxAge+time.Second), ago(time.Hour)
	failing := model.Condition{Type: conditionReconciled, Status: False, Time: old}
	for name, c := range map[string]struct {
		status, observer  string
		heard, reconciled int64
		state             model.ClusterState
		other             model.Condition
		want              string
		wantTime          int64
	}{
		"a heartbeat confirms":       {status: True, observer: "vm", heard: recent, reconciled: now, want: "True ", wantTime: recent},
		"a pass confirms":            {status: True, reconciled: recent, want: "True ", wantTime: recent},
		"silent observer":            {status: True, observer: "vm", heard: old, reconciled: now, want: "Unknown ObserverSilent", wantTime: old},
		"no heartbeat after a start": {status: True, observer: "vm", reconciled: now, want: "Unknown ObserverSilent"},
		"reports that nobody reads":  {status: True, observer: "vm", heard: now, reconciled: old, want: "Unknown NotReconciled", wantTime: old},
		"never reconciled":           {status: True, want: "Unknown NotReconciled"},
		"passes that fail":           {status: True, reconciled: now, other: failing, want: "Unknown NotReconciled", wantTime: old},
		"given up":                   {status: True, reconciled: now, state: model.ClusterFatalError, want: "Unknown NotReconciled"},
		"False keeps its cause":      {status: False, observer: "vm", heard: old, reconciled: now, want: "False ", wantTime: old},
	} {
		condition := model.Condition{Type: "DNSReady", Status: c.status, ObserverID: c.observer, Time: changed}
		stored := model.Cluster{State: c.state, Conditions: []model.Condition{condition, c.other}, AddOns: []model.ClusterAddOn{{Health: condition}}}
		seen := Observe(stored, Evidence{now, c.reconciled, func(string) (string, int64) { return "demo-master-0", c.heard }, nil})
		got := seen.Conditions[0]
		if got.Status+" "+got.Reason != c.want || got.ObservedTime != c.wantTime {
			t.Errorf("%s: got %+v, want %s, observed at %d", name, got, c.want, c.wantTime)
		}
		if addOn := seen.AddOns[0].Health; c.observer != "" && (addOn.Status != got.Status || addOn.ObservedTime != got.ObservedTime) {
			t.Errorf("%s: got the add-on's health %+v, want it like %+v", name, addOn, got)
		}
		if stored.Conditions[0] != condition || stored.AddOns[0].Health != condition {
			t.Errorf("%s: got the stored cluster %+v, want it unchanged", name, stored)
		}
	}
}

func healthy() Facts {
	return Facts{
		Now: now,
		Cluster: &model.Cluster{
			Meta: model.Meta{ID: "c", Name: "demo", CreatedTime: ago(24 * time.Hour)}, State: model.ClusterReady,
			Conditions: []model.Condition{{Type: conditionNodesReady, Status: True}},
			AddOns:     []model.ClusterAddOn{{Name: "ingress", Health: model.Condition{Status: True}}},
		},
		Nodes:   []*model.VM{{Meta: model.Meta{Name: "w0"}, State: model.VMStarted}},
		Backups: []*model.ClusterBackup{{Meta: model.Meta{CreatedTime: ago(time.Hour)}, ClusterID: "c", State: model.StateReady}},

		CanBackUp: true,
	}
}

func TestReadiness(t *testing.T) {
	for _, c := range []struct {
		nodesReady string
		notReady   []string
		state      model.VMState
		want       Readiness
	}{
		{True, nil, model.VMStarted, NodeReady},
		{False, []string{"w1"}, model.VMStarted, NodeReady},
		{False, []string{"w0"}, model.VMStarted, NodeNotReady},
		{True, nil, model.VMStopped, NodeNotReady},
		{Unknown, nil, model.VMStarted, NodeUnknown},
		{False, make([]string, model.MaxNotReadyNodes), model.VMStarted, NodeUnknown},
	} {
		f := healthy()
		f.Cluster.Conditions[0].Status, f.Cluster.NotReadyNodes, f.Nodes[0].State = c.nodesReady, c.notReady, c.state
		if got := ReadinessOf(f.Cluster, f.Nodes[0]); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestOneSilentNodeLeavesTheOthersReady(t *testing.T) {
	cl := &model.Cluster{NotReadyNodes: []string{"silent"}, Conditions: []model.Condition{
		{Type: "ControlPlaneReady", Status: True}, {Type: "NodesReady", Status: Unknown, Reason: "NodeSilent"},
	}}
	for name, want := range map[string]Readiness{"silent": NodeUnknown, "other": NodeReady} {
		if got := ReadinessOf(cl, &model.VM{Meta: model.Meta{Name: name}, State: model.VMStarted}); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestCheck(t *testing.T) {
	set := func(c model.Condition) func(*Facts) {
		return func(f *Facts) { f.Cluster.Conditions = model.SetCondition(f.Cluster.Conditions, c) }
	}
	draining := func(d time.Duration) func(*Facts) {
		return func(f *Facts) {
			f.Cluster.State, f.Cluster.TaskID = model.ClusterResizing, "t"
			f.Tasks = []*model.Task{{ID: "t", Operation: "RESIZE_CLUSTER", Steps: []model.Step{{State: model.TaskStarted, StartedTime: ago(d), Progress: "budget db"}}}}
		}
	}
	for name, c := range map[string]struct {
		change func(*Facts)
		want   string // the start of the only finding
	}{
		"healthy":             {func(*Facts) {}, ""},
		"own action":          {set(model.Condition{Type: "DNSReady", Status: False, Message: "gone", Action: "wait"}), "problem DNSReady False: gone / wait"},
		"default action":      {set(model.Condition{Type: "New", Status: Unknown, Reason: "Odd"}), "problem New Unknown: Odd / run 'pleiad cluster trigger-maintenance demo'"},
		"just restored":       {set(model.Condition{Type: model.ConditionBackedUp, Status: Unknown, Reason: model.ReasonRestored}), "note BackedUp"},
		"older image":         {set(model.Condition{Type: "UpToDate", Status: False}), "note UpToDate"},
		"no routing mesh":     {set(model.Condition{Type: "RoutingMesh", Status: False}), "note RoutingMesh"},
		"stale note":          {set(model.Condition{Type: "UpToDate", Status: Unknown, Reason: ReasonNotReconciled}), ""},
		"node":                {func(f *Facts) { f.Cluster.NotReadyNodes = []string{"w0"} }, "problem w0 not Ready"},
		"stopped node":        {func(f *Facts) { f.Nodes[0].State = model.VMStopped }, "problem w0 not Ready; its VM is STOPPED"},
		"add-on":              {func(f *Facts) { f.Cluster.AddOns[0].Health = model.Condition{Reason: "Failed", Message: "refused"} }, "problem ingress Failed: refused"},
		"new add-on":          {func(f *Facts) { f.Cluster.AddOns[0].Health = model.Condition{Reason: "Pending", Time: now} }, "note ingress Pending /"},
		"running task":        {draining(time.Minute), "note RESIZE_CLUSTER in progress: budget db"},
		"waiting task":        {draining(time.Hour), "problem RESIZE_CLUSTER waiting: budget db"},
		"being created":       {func(f *Facts) { f.Cluster.State, f.Nodes[0].State = model.ClusterCreating, model.VMStopped }, "problem CREATING in progress"},
		"no backup":           {func(f *Facts) { f.Backups[0].ClusterID = "other" }, "problem Backups the cluster has no backup"},
		"no backup yet":       {func(f *Facts) { f.Backups, f.Cluster.CreatedTime = nil, ago(time.Minute) }, ""},
		"overdue backup":      {func(f *Facts) { f.Backups[0].CreatedTime = ago(3 * time.Hour) }, "problem Backups the newest backup is 3 hours old, but one is due every 60 minutes"},
		"backups off":         {func(f *Facts) { f.Backups, f.Cluster.BackupSchedule.Disabled = nil, true }, "note Backups scheduled backups are off"},
		"backups unsupported": {func(f *Facts) { f.Backups, f.CanBackUp = nil, false }, ""},
		"node that conditions name": {func(f *Facts) {
			f.Nodes[0].State = model.VMStopped
			set(model.Condition{Type: "ControlPlaneReady", Status: False, Message: "w0 is silent", Action: "wait"})(f)
			set(model.Condition{Type: "NodesReady", Status: False, Message: "w0: down"})(f)
		}, "problem ControlPlaneReady False: w0 is silent; NodesReady is False: w0: down; w0 is not Ready; its VM is STOPPED / wait"},
		"failed task": {func(f *Facts) {
			cause := model.Errorf(model.CodeStateError, "no room").WithAction("make room")
			f.Cluster.State, f.Cluster.ErrorReason = model.ClusterRecoverableError, cause.Error()
			f.Tasks = []*model.Task{{Operation: "RESIZE_CLUSTER", Steps: []model.Step{{Errors: []model.Error{*cause}}}}, {Operation: "SET_IAM_POLICY"}}
		}, "problem RESIZE_CLUSTER failed: no room / make room"},
	} {
		f := healthy()
		c.change(&f)
		r := Check(f)
		var got []string
		for _, finding := range r.Findings {
			got = append(got, fmt.Sprintf("%s %s %s / %s", finding.Severity, finding.Subject, finding.Message, finding.Action))
		}
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) || r.Healthy == strings.HasPrefix(c.want, "problem") {
			t.Errorf("%s: got %q, healthy %t; want %q", name, got, r.Healthy, c.want)
		}
		if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Action == "" }) {
			t.Errorf("%s: got %q, want an action", name, got)
		}
	}
}

func TestLostQuorumIsTheOnlyFinding(t *testing.T) {
	cl := &model.Cluster{State: model.ClusterReady, Conditions: []model.Condition{
		{Type: "NodesReady", Status: "False"}, {Type: "ControlPlaneReady", Status: "False", Reason: model.ReasonQuorumLost, Action: "recover"},
	}}
	if r := Check(Facts{Cluster: cl}); r.Healthy || len(r.Findings) != 1 || r.Findings[0].Action != "recover" {
		t.Errorf("got %+v, want one problem with the advice to recover", r)
	}
}
