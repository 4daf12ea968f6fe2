package declared

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// cutOff silences the first servers. The others say something about themselves.
func (w *dataWorld) cutOff(count int, says string) {
	w.pass(10 * time.Minute)
	for i := range w.View.Nodes {
		if w.says[i] = says; i < count {
			w.View.Nodes[i].Silent = (6 * time.Minute).Milliseconds()
		} else {
			w.Agents.Observe(w.View.Nodes[i].VM.Name, observeSelf, []string{says})
		}
	}
	w.Decide()
}

func TestPlanRecovery(t *testing.T) {
	for name, c := range map[string]struct {
		servers, silent       int
		says, from            string
		want, wantedCondition string
	}{
		"healthy":            {3, 0, "", "", "has not lost a quorum", "True"},
		"a minority":         {5, 2, "", "", "has not lost a quorum", "NodesMissing"},
		"only silent agents": {3, 2, "", "", "has not lost a quorum", "NodesMissing"},
		"a majority":         {3, 2, "locked", "", "{[vm-demo-server-2] [vm-demo-server-0 vm-demo-server-1]", "run 'pleiad cluster recover demo'"},
		"a chosen survivor":  {5, 3, "locked", "demo-server-4", "vm-demo-server-2 vm-demo-server-3]", "QuorumLost"},
		"a dead survivor":    {3, 2, "locked", "demo-server-0", "among demo-server-2", "2 of 3 voters are down"},
		"all report":         {3, 0, "locked", "", "may recover without loss", "unlock it"},
		"all are damaged":    {3, 0, "locked", "demo-server-1", "{[vm-demo-server-1]", "unlock it"},
		"no survivor":        {3, 3, "", "", "no server node has survived", "create a new cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newDataWorld(t, c.servers)
			w.cutOff(c.silent, c.says)
			w.checkCondition(lifecycle.ConditionControlPlane, c.wantedCondition)
			r, err := mustLoad(database).PlanRecovery(w.View, model.ClusterRecoverOperation{Survivors: strings.Fields(c.from)})
			if got := fmt.Sprint(r, err); !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestSurvivorRevivesOnceAndAfterTheOthersAreOff(t *testing.T) {
	w := newDataWorld(t, 3)
	w.cutOff(2, "locked")
	r, err := mustLoad(database).PlanRecovery(w.View, model.ClusterRecoverOperation{})
	if err != nil {
		t.Fatal(err)
	}
	w.Recover(r)
	if d := w.Decide(); len(d.Apply) > 0 {
		t.Fatalf("got %d new plans while the others run, want none", len(d.Apply))
	}
	for _, id := range r.Abandoned {
		w.ByID(id).VM.State = model.VMStopped
	}
	survivor := w.Node("demo-server-2")
	hanging := plan.Step{ID: "hangs", Command: &plan.Command{Argv: []string{"true"}}}
	survivor.Plan.Steps = append(survivor.Plan.Steps, hanging)
	works := false
	w.Agents.Effect = func(_ *kind.Node, s plan.Step) bool {
		revives := strings.HasPrefix(s.ID, "revive/")
		if revives && works {
			w.done = append(w.done, "revive")
		}
		return works || !revives
	}
	w.after(time.Hour)
	if w.step("demo-server-2", hanging.ID).Hash() == hanging.Hash() {
		t.Error("got the same unfinished command, want a change that interrupts it")
	}
	works = true
	clear(w.says)
	if w.after(5*time.Minute, "revive", "replace", "replace"); !w.Last.Ready {
		t.Errorf("got %+v, want a ready cluster", w.Last.Conditions)
	}
}

func TestScriptCanRefuseARestart(t *testing.T) {
	for script, want := range map[string]string{"exit 0": "restart db.service\n", "exit 1": ""} {
		w := newDataWorld(t, 3)
		w.Kind = mustLoad(edited(database, "kind.yaml", "revive: alone", "mayRestart: "+script))
		w.says[1] = "slow"
		w.after(time.Minute, "remedy 1")
		argv := w.step("demo-server-1", lifecycle.StepRemedy).Command.Argv
		argv[len(argv)-3] = "echo" // in place of systemctl
		got, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).Output()
		checkEqual(t, err, string(got), want)
	}
}

func TestRecoveryLeavesADiskToItsSuccessor(t *testing.T) {
	w := newDataWorld(t, 1)
	w.cutOff(1, "")
	w.View.Nodes[0].Missing = true
	for backup, refused := range map[string]bool{"": true, "chosen": false} {
		if _, err := mustLoad(database).PlanRecovery(w.View, model.ClusterRecoverOperation{BackupID: backup}); (err != nil) != refused {
			t.Errorf("backup %q: got %v, want a refusal: %t", backup, err, refused)
		}
	}
}

func TestOnlyAChosenBackupReplacesNodesThatRun(t *testing.T) {
	older, rebuilt := newDataWorld(t, 3), newDataWorld(t, 3)
	older.cutOff(2, "locked")
	rebuilt.View.Cluster.Restore = &model.RunningRestore{Retired: []string{"vm-former"}}
	k := mustLoad(edited(database, "kind.yaml", "revive: alone", "backup: save\n    restore: load"))
	for name, v := range map[string]kind.View{"no script revive": older.View, "being rebuilt": rebuilt.View} {
		if r, err := k.PlanRecovery(v, model.ClusterRecoverOperation{}); !strings.Contains(fmt.Sprint(err), "--backup") {
			t.Errorf("%s: got %+v, %v; want a refusal that names --backup", name, r, err)
		}
		if r, err := k.PlanRecovery(v, model.ClusterRecoverOperation{BackupID: "chosen"}); err != nil || r.Obstacle == "" {
			t.Errorf("%s: got %+v, %v; want the chosen backup", name, r, err)
		}
	}
}
