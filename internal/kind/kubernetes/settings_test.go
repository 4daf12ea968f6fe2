package kubernetes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// with returns a copy of a map with more entries, each NAME=VALUE.
func with(values map[string]string, pairs ...string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, values)
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return all
}

// settingsCommand executes one of these commands:
//
//	set NAME=VALUE...        starts or extends an update of the cluster's settings
//	set-pool NAME=VALUE...   the same for the settings of the first pool
//	mark MARK...             the same for all its labels and taints
//	roll-back                returns to the values from before the update
//	updated                  ends the update
//	prints NODE STEP TEXT    sets the output of a step that is done; a semicolon ends a line
//	input NODE STEP          prints the standard input of a step
//	endpoint                 prints the cluster's endpoint
//	status                   settles, and prints the steps that nodes have yet to do, and the state of the task
func (w *world) settingsCommand(name string, args []string) ([]string, error) {
	c := w.View.Cluster
	if c.Update == nil && slices.Contains([]string{"set", "set-pool", "mark"}, name) {
		c.Update = &model.RunningUpdate{Settings: c.Settings, Pools: slices.Clone(c.Pools), StartedTime: w.View.Now}
		c.State, c.TaskID = model.ClusterResizing, fmt.Sprint("update-", w.View.Now)
		w.View.Now++
	}
	switch p := &c.Pools[0]; name {
	case "set":
		c.Settings = with(c.Settings, args...)
	case "set-pool":
		p.Settings = with(p.Settings, args...)
	case "mark":
		p.Labels, p.Taints = nil, nil
		for _, mark := range args {
			if key, effect, isTaint := strings.Cut(mark, ":"); isTaint {
				p.Taints = append(p.Taints, model.Taint{Key: key, Effect: effect})
			} else {
				p.Labels = with(p.Labels, mark)
			}
		}
	case "roll-back":
		c.Settings, c.Pools, c.Update.RollingBack = c.Update.Settings, c.Update.Pools, true
	case "updated":
		c.State, c.TaskID, c.Update = model.ClusterReady, "", nil
	case "prints":
		w.Node(args[0]).Report.Result(args[1]).Output = strings.ReplaceAll(strings.Join(args[2:], " "), "; ", "\n")
	case "input":
		step := (&nodestate.State{Node: w.Node(args[0])}).Told(args[1])
		return strings.Split(strings.TrimSpace(string(step.Command.Stdin)), "\n"), nil
	case "endpoint":
		return []string{c.Endpoint}, nil
	case "status":
		return w.status()
	}
	return nil, nil
}

func (w *world) status() (lines []string, _ error) {
	if _, err := (&scene{w: w}).command("settle", nil); err != nil {
		return nil, err
	}
	w.StoreStatus()
	for _, n := range w.View.Nodes {
		var pending []string
		for _, step := range n.Plan.Steps {
			if !n.Report.Done(step) {
				pending = append(pending, step.ID)
			}
		}
		if len(pending) > 0 {
			lines = append(lines, n.VM.Name+": "+strings.Join(pending, " "))
		}
	}
	d := w.Last
	if p, ok := d.Progress[kind.StepUpdateNodes]; ok {
		lines = append(lines, p.Message)
	}
	if c := model.ConditionOf(d.Conditions, conditionNetwork); c.Type != "" {
		lines = append(lines, c.Type+"="+c.Status+" "+c.Reason)
	}
	switch {
	case d.Failed != nil:
		lines = append(lines, "FAILED "+d.Failed.Error())
	case d.Ready:
		lines = append(lines, "READY at "+d.Endpoint)
	}
	return lines, nil
}

func TestFlagsReplaceOursButKeepNodeRestriction(t *testing.T) {
	s := newNodeSettings(with(nil, "apiServerFlags=--audit-log-maxsize=9 --enable-admission-plugins=A", "featureGates=B=true"))
	c := component{ExtraArgs: []argument{{"audit-log-maxsize", "50"}, {"audit-log-compress", "true"}}}
	s.tune(&c, "apiServerFlags")
	const want = "[{audit-log-compress true} {enable-admission-plugins NodeRestriction} {audit-log-maxsize 9} {enable-admission-plugins A} {feature-gates B=true}]"
	if got := fmt.Sprint(c.ExtraArgs); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFit(t *testing.T) {
	for _, tt := range []struct{ role, setting, want string }{
		{RoleWorker, "systemReserved=cpu=500m,memory=1Gi", ""},
		{RoleWorker, "kubeReserved=memory=1025Mi", "more than half of its memory"},
		{RoleWorker, "evictionHard=memory.available=51%", "more than half of its memory"},
		{RoleWorker, "systemReserved=ephemeral-storage=5Gi", "more than half of its ephemeral-storage"},
		{RoleMaster, "systemReserved=cpu=200m", "CPU that the control plane needs"},
		{RoleEtcd, "systemReserved=cpu=4", ""},
	} {
		err := Kind{}.Fit(&model.Cluster{Settings: with(nil, tt.setting)}, nil, kind.NodeSpec{Role: tt.role}, model.Capacity{MilliCPU: 1000, Memory: 2 << 30})
		if (err == nil) != (tt.want == "") || !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s with %s: got %v, want %q", tt.role, tt.setting, err, tt.want)
		}
	}
}

func TestCopyKeepsItsNetwork(t *testing.T) {
	w := settledWith(t, 1, 0)
	c := w.View.Cluster
	backup := &model.ClusterBackup{Version: c.Version, ServiceCIDR: c.ServiceCIDR, Settings: with(nil, "cni=none")}
	if _, err := (Kind{}).PlanRestore(w.View, backup, kind.Origin{}); err == nil || !strings.Contains(err.Error(), "settings.cni") {
		t.Errorf("got %v, want a refusal that names settings.cni", err)
	}
}
