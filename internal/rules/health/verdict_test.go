package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func with(f Facts, conditions ...model.Condition) Facts {
	for _, c := range conditions {
		f.Cluster.Conditions = model.SetCondition(f.Cluster.Conditions, c)
	}
	return f
}

func TestVerdictOnClusters(t *testing.T) {
	creating := healthy()
	creating.Cluster.State = model.ClusterCreating
	silent := model.Condition{Type: conditionControlPlane, Status: Unknown, Reason: "NodeSilent"}

	for name, test := range map[string]struct {
		facts Facts
		want  string
	}{
		"healthy":               {healthy(), "HEALTHY 1/1"},
		"only a note":           {with(healthy(), model.Condition{Type: "UpToDate", Status: False}), "HEALTHY 1/1"},
		"changes are not saved": {with(healthy(), model.Condition{Type: model.ConditionChangesSaved, Status: False}), "DEGRADED 1/1"},
		"one voter is missing":  {with(healthy(), model.Condition{Type: conditionControlPlane, Status: False, Reason: "NodesMissing"}), "DEGRADED 1/1"},
		"one voter is silent":   {with(healthy(), silent), "DEGRADED 1/1"},
		"all are silent":        {with(healthy(), silent, model.Condition{Type: conditionNodesReady, Status: Unknown}), "UNKNOWN 0/1"},
		"it does not serve":     {with(healthy(), model.Condition{Type: conditionControlPlane, Status: False, Reason: "NotServing"}), "DOWN 1/1"},
		"being created":         {creating, "PENDING 1/1"},
	} {
		h := OfCluster(test.facts)
		if got := fmt.Sprintf("%s %d/%d", h.Status, h.ReadyNodes, h.Nodes); got != test.want || Check(test.facts).Healthy != (h.Problem == "") {
			t.Errorf("%s: got %+v, want %s and the check's verdict", name, h, test.want)
		}
	}
}

func TestCauseStandsForItsResults(t *testing.T) {
	crash := model.Condition{Type: model.ConditionProgramsRunning, Status: False, Message: "kubelet keeps crashing on w0: no cgroup", Action: "mend"}
	f := with(healthy(), crash,
		model.Condition{Type: conditionNodesReady, Status: False},
		model.Condition{Type: "DNSReady", Status: False},
		model.Condition{Type: model.ConditionBackedUp, Status: False},
		model.Condition{Type: "DiskSpace", Status: False})
	f.Cluster.NotReadyNodes, f.Cluster.AddOns[0].Health.Status = []string{"w0", "w1"}, False
	f.Nodes = append(f.Nodes, &model.VM{Meta: model.Meta{Name: "w1"}, State: model.VMStarted})
	subjects := func() (all []string) {
		for _, finding := range Check(f).Findings {
			all = append(all, finding.Subject)
		}
		return all
	}

	if got := fmt.Sprint(subjects()); got != "[ProgramsRunning BackedUp DiskSpace w1]" {
		t.Errorf("got the findings %s, want the cause and those that it does not explain", got)
	}
	if got := Check(f).Findings[0].Message; !strings.HasSuffix(got, "no cgroup; that also affects DNSReady, NodesReady, ingress") {
		t.Errorf("got %q, want the results named", got)
	}
	if got := model.ConditionOf(Explain(*f.Cluster, nil).Conditions, "DNSReady").Action; got != "mend" {
		t.Errorf("got the action %q for a result, want that of its cause", got)
	}

	f = with(f, model.Condition{Type: conditionControlPlane, Status: False, Reason: "NotServing"})
	if got := fmt.Sprint(subjects()); got != "[ProgramsRunning DiskSpace]" {
		t.Errorf("without a control plane: got the findings %s, want only possible causes", got)
	}
}

func TestAdviceNamesTheNewestBackup(t *testing.T) {
	action := "if it is damaged, run 'pleiad cluster recover demo --backup " + model.NewestBackup + "'"
	f := with(healthy(), model.Condition{Type: model.ConditionProgramsRunning, Status: False, Message: "etcd crashes", Action: action})
	f.Backups[0].ID = "b-1"
	first := func(backup *model.ClusterBackup) string {
		observed := f
		observed.Cluster = new(Observe(*f.Cluster, Evidence{Now: now, Reconciled: now, Backup: backup}))
		finding := Check(observed).Findings[0]
		return finding.Message + " / " + finding.Action
	}

	want := "False: etcd crashes; the newest backup is 60 minutes old / if it is damaged, run 'pleiad cluster recover demo --backup b-1'"
	if got := first(f.Backups[0]); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := first(nil); !strings.HasSuffix(got, "create a new cluster, because this one has no backup") {
		t.Errorf("without a backup: got %q, want no command that needs one", got)
	}
}

func TestVerdictOnVMs(t *testing.T) {
	up := &model.Host{State: model.HostReady}
	down := &model.Host{State: model.HostReady, Conditions: []model.Condition{{Type: model.ConditionReachable, Status: False}}}
	vm := func(state model.VMState, failing ...string) *model.VM {
		v := &model.VM{State: state}
		for _, name := range failing {
			v.Conditions = append(v.Conditions, model.Condition{Type: name, Status: False})
		}
		return v
	}

	for name, test := range map[string]struct {
		got  *model.Health
		want model.HealthStatus
	}{
		"running":                {OfVM(vm(model.VMStarted, "Resized"), up), model.HealthHealthy},
		"stopped by its user":    {OfVM(vm(model.VMStopped), down), ""},
		"it could not start":     {OfVM(vm(model.VMStopped, "Running"), up), model.HealthDown},
		"its host is silent":     {OfVM(vm(model.VMStarted), down), model.HealthUnknown},
		"its work keeps failing": {OfVM(vm(model.VMStarted, model.ConditionProgressing), up), model.HealthDegraded},
		"the host itself":        {OfHost(down), model.HealthDown},
	} {
		if test.got == nil && test.want != "" || test.got != nil && test.got.Status != test.want {
			t.Errorf("%s: got %+v, want %q", name, test.got, test.want)
		}
	}
}

func TestBackupsNearTheLimitGetANote(t *testing.T) {
	f := healthy()
	f.BackupLimit, f.LimitAdvice = 10<<30, "raise the limit"
	for size, want := range map[int64]int{3 << 30: 0, 4 << 30: 1} {
		f.Backups[0].Size = size
		if report := Check(f); len(report.Findings) != want || !report.Healthy {
			t.Errorf("%d GiB: got %+v, want a healthy cluster with %d notes", size>>30, report, want)
		}
	}
}
