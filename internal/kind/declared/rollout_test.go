package declared

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const tunableKind = `type: TUNABLE
endpoint: {scheme: https, port: 443, readPort: 444}
settings:
  - {name: cache, type: integer, default: 1, change: restart}
  - {name: mode, default: fast, change: reload}
refusals:
  - {setting: cache, when: gt .Settings.cache .Node.MemoryMB, message: too large}
actions:
  - {name: switchover, description: Take over., duty: standby, becomes: primary, script: promote}
roles:
  - name: server
    group: controlPlane
    votes: true
    ports: [443]
    disk: {path: /data, sizeGb: 1}
    services: [db]
    files: {/etc/db: {text: "{{.Settings.cache}} {{.Settings.mode}}"}}
    ready: "true"
    reload: reread
    duty: ask
    metrics: measure
    check: look
    symptoms: {torn: {remedy: reset}, loading: {working: true}}
access: {}
`

// tunableWorld is a ready cluster whose flavor "small" has 10 MB, and any other 100.
type tunableWorld struct {
	*gridWorld
	primary int
	// says has the output of each node's check, by its number.
	says map[int]string
	// done lists the restarts, the reloads and the replacements.
	done []string
}

// badCache is a value with which no node serves.
const badCache = "7"

func newTunableWorld(t *testing.T, servers int) *tunableWorld {
	k := mustLoad(map[string]string{"kind.yaml": tunableKind})
	w := &tunableWorld{gridWorld: newGrid(t, k, &model.Cluster{ControlPlane: model.NodeGroup{Count: servers, Flavor: "small"}}), says: map[int]string{}}
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool {
		switch {
		case s.ID == stepSettings && strings.Contains(fmt.Sprint(s.Command.Argv), "restart"):
			w.done = append(w.done, fmt.Sprint("restart ", n.VM.Number))
		case s.ID == stepReload:
			w.done = append(w.done, fmt.Sprint("reload ", n.VM.Number))
		}
		return s.ID != stepConfirm || !strings.HasPrefix(configOf(n), badCache)
	}
	w.always = w.FinishDeletions
	w.finish()
	w.pass(time.Minute)
	return w
}

func configOf(n *kind.Node) string {
	return string((&nodestate.State{Node: n}).ToldFile(stepFiles, "/etc/db"))
}

func (w *tunableWorld) pass(d time.Duration) {
	w.t.Helper()
	for range d / time.Second {
		w.View.Now += 1000
		w.round()
		for _, r := range w.Last.Replace {
			w.done = append(w.done, fmt.Sprint("replace ", w.ByID(r.NodeID).VM.Number))
		}
		for i := range w.View.Nodes {
			w.observe(&w.View.Nodes[i])
		}
		if down := w.with("", func(n *kind.Node) bool { return toldTo(n, stepConfirm) && !did(n, stepConfirm) }); len(down) > 1 {
			w.t.Fatalf("got %q changing at once, want one", down)
		}
	}
}

func (w *tunableWorld) observe(n *kind.Node) {
	n.VM.Reserved.Memory, n.VM.Duty = 100<<20, w.Last.Duties[n.VM.ID]
	if n.VM.Flavor == "small" {
		n.VM.Reserved.Memory = 10 << 20
		if strings.HasPrefix(configOf(n), "50") {
			w.t.Fatalf("the small node %s has got %q", n.VM.Name, configOf(n))
		}
	}
	if n.Plan == nil {
		return
	}
	outputs := map[string]string{observeSelf: w.says[n.VM.Number], observeDuty: "standby"}
	if n.VM.Number == w.primary {
		outputs[observeDuty] = "primary"
	}
	for _, o := range n.Plan.Observe {
		w.Agents.Observe(n.VM.Name, o.ID, []string{outputs[o.ID]})
	}
}

func (w *tunableWorld) update(flavor, setting, value string) {
	c := w.View.Cluster
	c.State, c.TaskID, c.Update, c.Settings = model.ClusterResizing, "update", &model.RunningUpdate{}, maps.Clone(c.Settings)
	c.ControlPlane.Flavor, c.Settings[setting], w.done = flavor, value, nil
}

// settles checks what is done to the nodes until all have the same configuration.
func (w *tunableWorld) settles(config, want string) {
	w.t.Helper()
	w.pass(4 * time.Minute)
	checkEqual(w.t, nil, strings.Join(w.done, ", "), want)
	if others := w.with("", func(n *kind.Node) bool { return configOf(n) != config }); len(others) > 0 || !w.Last.Ready {
		w.t.Fatalf("got ready=%t, and %q without %q", w.Last.Ready, others, config)
	}
}

func TestSettingsReachThePrimaryLast(t *testing.T) {
	w := newTunableWorld(t, 3)
	w.update("small", "mode", "safe")
	w.settles("1 safe", "reload 1, reload 2, reload 0")
	w.primary = 1
	w.pass(time.Second)
	w.update("small", "cache", "2")
	w.settles("2 safe", "restart 0, reload 0, restart 2, reload 2, restart 1, reload 1")

	w.says[0] = "loading 1"
	w.pass(5 * time.Second)
	checkEqual(t, nil, w.Last.Ready, false)
	w.pass(time.Minute)
	checkEqual(t, nil, w.Last.Ready, true)
}

func TestBadSettingReachesOneNode(t *testing.T) {
	w := newTunableWorld(t, 3)
	w.update("small", "cache", badCache)
	w.pass(time.Minute)
	w.says[1] = "loading 1"
	if w.pass(5 * time.Minute); w.Last.Failed != nil {
		t.Fatalf("got %v while the node is loading", w.Last.Failed)
	}
	clear(w.says)
	if w.pass(5 * time.Second); w.Last.Failed == nil || !strings.Contains(w.Last.Failed.Message, "demo-server-1 does not serve") {
		t.Fatalf("got %v, want the failure of demo-server-1", w.Last.Failed)
	}
	w.update("small", "cache", "1")
	w.settles("1 fast", "restart 1, reload 1")
}

func TestApplyGetsThreeAttempts(t *testing.T) {
	w := newTunableWorld(t, 1)
	w.update("small", "cache", "2")
	w.pass(time.Second)
	for attempts, want := range map[int]bool{2: false, 3: true} {
		err := w.Agents.Fail("demo-server-0", stepSettings, attempts, "no memory")
		checkEqual(t, err, w.Decide().Failed != nil, want)
	}
}

func TestRestartWaitsForTheQuorum(t *testing.T) {
	w := newTunableWorld(t, 3)
	w.says[2] = "loading 1"
	w.pass(time.Second)
	w.update("small", "cache", "2")
	w.pass(time.Minute)
	checkEqual(t, nil, w.done, nil)
	clear(w.says)
	w.settles("2 fast", "restart 1, reload 1, restart 2, reload 2, restart 0, reload 0")
}

func TestSettingsAlwaysFitTheirNode(t *testing.T) {
	w := newTunableWorld(t, 1)
	w.update("large", "cache", "50")
	w.settles("50 fast", "replace 0, restart 1, reload 1")
	w.update("small", "cache", "2")
	w.settles("2 fast", "restart 1, reload 1, replace 1")

	w = newTunableWorld(t, 3)
	w.update("large", "cache", "50")
	w.settles("50 fast", "replace 1, replace 2, replace 0, restart 1, reload 1, restart 2, reload 2, restart 3, reload 3")
}

func TestActionsChooseTheirNode(t *testing.T) {
	w := newTunableWorld(t, 3)
	o := w.Kind.(kind.Operable).Operator()
	expect := func(action, id, want string) {
		t.Helper()
		w.pass(2 * time.Second)
		if vm, err := o.PlanAction(w.View, action, id); err == nil && vm.Name != want || err != nil && !strings.Contains(err.Error(), ": "+want) {
			t.Errorf("%s on %q: got %v, %v; want %s", action, id, vm, err, want)
		}
	}
	expect("switchover", "", "demo-server-1")
	expect("switchover", "vm-demo-server-0", "its duty is primary, not standby")
	expect("start-over", "vm-demo-server-0", "it is the primary")
	w.says[1] = "loading 1"
	expect("switchover", "", "demo-server-2")
	expect("start-over", "vm-demo-server-2", "the cluster would lose its quorum")
	expect("start-over", "vm-demo-server-1", "demo-server-1")
	w.says[0] = "loading 1"
	expect("start-over", "vm-demo-server-2", "no other healthy node has the data")
	clear(w.says)

	w.View.Cluster.Action = &model.RunningAction{Name: "switchover", NodeID: "vm-demo-server-2", TaskID: "task"}
	w.pass(30 * time.Second)
	checkEqual(t, nil, o.ActionProgress(w.View).Message, "waiting until demo-server-2 is primary")
	w.pass(time.Minute)
	checkEqual(t, nil, o.ActionProgress(w.View).State, model.TaskError)
	w.primary = 2
	w.pass(2 * time.Second)
	checkEqual(t, nil, o.ActionProgress(w.View).State, model.TaskCompleted)
}

func TestMetricsKeepTheTokenInAFile(t *testing.T) {
	w := newTunableWorld(t, 1)
	checkEqual(t, nil, w.with("", having(stepMetrics)), nil)
	w.View.AddOnInputs = map[string]kind.AddOnInput{addon.Monitoring: {Data: map[string]string{"url": "https://store", "token": "hush"}}}
	w.pass(time.Minute)
	options := w.step("demo-server-0", stepMetrics).Files[0]
	if options.Mode != "0600" || !strings.Contains(string(options.Content), "hush") || strings.Contains(fmt.Sprint(w.View.Nodes[0].Plan.Observe), "hush") {
		t.Errorf("got the file %s, want the token there and nowhere else", options)
	}
	w.Agents.Observe("demo-server-0", observeMetrics, []string{"it cannot reach the monitoring store"})
	checkEqual(t, nil, model.ConditionOf(w.Decide().Conditions, conditionMetrics).Message, "demo-server-0: it cannot reach the monitoring store")
}

func TestFileSystemFollowsItsBlockDevice(t *testing.T) {
	w := newTunableWorld(t, 1)
	o, vm := w.Kind.(kind.Operable).Operator(), w.View.Nodes[0].VM
	vm.DataDisk.SizeGB, vm.AttachedDisks[0].Serial = 1, "abc"
	w.pass(time.Minute)
	checkEqual(t, nil, w.with("", having(stepGrow)), nil)
	vm.AttachedDisks[0].CapacityGB = 2
	checkEqual(t, nil, o.GrowthProgress(w.View).State, model.TaskStarted)
	w.pass(time.Minute)
	checkEqual(t, nil, o.GrowthProgress(w.View).State, model.TaskCompleted)
	if argv := w.step(vm.Name, stepGrow).Command.Argv; !slices.Contains(argv, "2147483648") {
		t.Errorf("got %q, want the new size", argv)
	}
}

func TestActionRunsOnce(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ task, want string }{{"a", "x"}, {"a", "x"}, {"b", "xx"}} {
		argv := shell(actionScript, dir+"/action", c.task, "sh", "-c", `printf x >>"$0"; cat "$0" >&2; exit 1`, dir+"/runs")
		if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err == nil || string(out) != c.want {
			t.Errorf("task %s: got %q, %v; want a failure with %q", c.task, out, err, c.want)
		}
	}
}

func TestRepeatedActionReportsTheFirstResult(t *testing.T) {
	for code, want := range map[string]string{
		"true":          "<nil> ",
		"exit 3":        "exit status 3 ",
		"kill -9 $PPID": "exit status 1 error: the action was interrupted\n",
	} {
		argv := shell(actionScript, t.TempDir()+"/action", "task", "sh", "-c", code)
		var got string
		for range 2 {
			out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput()
			got = fmt.Sprintf("%v %s", err, out)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

func TestMistakesInOperationsAreNamed(t *testing.T) {
	for want, edit := range map[string][2]string{
		"must be fixed, reload or restart": {"change: reload", "change: live"},
		"decides whether db runs":          {"[db]", "[{unit: db, when: .Settings.mode}]"},
		"must name a setting":              {"setting: cache", "setting: size"},
		"MemoryGB":                         {"MemoryMB", "MemoryGB"},
		"another action has the name":      {"name: switchover", "name: start-over"},
		`has no role "client"`:             {"duty: standby", "roles: [client]"},
		"no node has a duty":               {"    duty: ask\n", ""},
		"set both script and description":  {", script: promote", ""},
		"could read the secret here":       {"script: promote", `script: {run: promote, args: "{{.Logins}}"}`},
	} {
		_, err := Load(map[string]string{"kind.yaml": strings.Replace(tunableKind, edit[0], edit[1], 1)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", edit[1], err, want)
		}
	}
}
