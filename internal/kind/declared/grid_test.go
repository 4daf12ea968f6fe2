package declared

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// grid has the parts of the format that Swarm does not use.
var grid = map[string]string{"kind.yaml": `type: GRID
endpoint: {scheme: https, port: 443}
defaults:
  ports: [443]
  ready: "true"
  certificates: [{dir: /tls}]
roles:
  - name: keeper
    group: service
    count: 3
    votes: true
    together: true
    services: [keeper]
    files: {/keeper.conf: {text: "{{.Members.keeper.Addresses}}", once: true}}
    reload: reload
  - name: master
    group: controlPlane
    count: 3
    votes: true
    stopFirst: true
    stateless: true
    services: [master]
    files: {/master.conf: {text: "{{.Nodes.keeper.Addresses}}"}}
    restart: restart
    backup: save $PLEIAD_BACKUP_FILE
    restore: load $PLEIAD_BACKUP_FILE $PLEIAD_MASTER_MEMBERS
  - {name: agent, group: workers, services: [agent], reload: reload, drain: drain}
  - {name: cron, group: extra, count: 1, services: [cron], reload: reload}
access: {}
`}

// gridWorld is a cluster of a kind whose steps all succeed.
type gridWorld struct {
	*kindtest.World
	t *testing.T
	// always is called after each decision.
	always func()
}

func newGrid(t *testing.T, k *Kind, c *model.Cluster) *gridWorld {
	c.Name = "demo"
	return &gridWorld{World: kindtest.New(k, c, &model.NodeImage{ClusterType: string(k.Type()), Version: "v1.0.0"}), t: t, always: func() {}}
}

func readyGrid(t *testing.T, definition map[string]string, masters int) *gridWorld {
	w := newGrid(t, mustLoad(definition), &model.Cluster{ControlPlane: model.NodeGroup{Count: masters}, WorkerCount: 1})
	w.finish()
	return w
}

// round carries out a decision, and lets each node do one step.
func (w *gridWorld) round() {
	w.t.Helper()
	w.Decide()
	if err := w.CarryOut(); err != nil {
		w.t.Fatal(err)
	}
	w.always()
	w.View.Nodes = slices.DeleteFunc(w.View.Nodes, func(n kind.Node) bool { return n.VM.Deleting })
	for i := range w.View.Nodes {
		if n := &w.View.Nodes[i]; !n.Missing && !n.VM.PowerOff {
			n.VM.State = model.VMStarted
			w.Agents.RunSteps(n, 1)
		}
	}
}

// finish ends the cluster's task.
func (w *gridWorld) finish() {
	w.t.Helper()
	for range 600 {
		if w.round(); w.Last.Ready && kindtest.Idle(w.Last) {
			c := w.View.Cluster
			c.State, c.TaskID, c.Restore = model.ClusterReady, "", nil
			return
		}
	}
	w.t.Fatalf("the cluster does not become ready:\n%s", strings.Join(w.Describe(w.Last), "\n"))
}

func (w *gridWorld) step(node, id string) plan.Step {
	w.t.Helper()
	steps := w.Node(node).Plan.Steps
	i := slices.IndexFunc(steps, func(s plan.Step) bool { return s.ID == id })
	if i < 0 {
		w.t.Fatalf("%s has no step %s", node, id)
	}
	return steps[i]
}

// with returns the names of the nodes of a role that match.
func (w *gridWorld) with(role string, match func(*kind.Node) bool) (names []string) {
	for i := range w.View.Nodes {
		if n := &w.View.Nodes[i]; strings.HasPrefix(n.VM.Role, role) && match(n) {
			names = append(names, n.VM.Name)
		}
	}
	return names
}

func having(step string) func(*kind.Node) bool {
	return func(n *kind.Node) bool { return toldTo(n, step) }
}

func checkEqual[T any](t *testing.T, err error, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("got the error %v, and (-want +got):\n%s", err, diff)
	}
}

func TestGroupsStartInOrder(t *testing.T) {
	w := newGrid(t, mustLoad(grid), &model.Cluster{WorkerCount: 1})
	w.always = func() {
		if len(w.with("master", having(stepInit))) > 0 && len(w.with("keeper", served)) == 0 {
			t.Fatal("a master starts before the service is up")
		}
	}
	w.finish()
	checkEqual(t, nil, w.with("", having(stepInit)), []string{"demo-keeper-0", "demo-keeper-1", "demo-keeper-2", "demo-master-0"})
	checkEqual(t, nil, w.with("", having(stepJoin)), []string{"demo-master-1", "demo-master-2", "demo-agent-0", "demo-cron-0"})
	checkEqual(t, nil, w.with("", having(stepReload)), nil)
	for _, op := range w.Kind.Steps(w.View.Cluster) {
		if p := w.Last.Progress[op]; p.State != model.TaskCompleted {
			t.Errorf("%s: got %+v, want it completed", op, p)
		}
	}
}

func TestOldMemberStopsFirst(t *testing.T) {
	for _, masters := range []int{1, 3} {
		w := readyGrid(t, grid, masters)
		w.always = func() {
			running := w.with("master", func(n *kind.Node) bool {
				return toldTo(n, stepInit) || toldTo(n, stepJoin) || toldTo(n, stepLeave) && !did(n, stepLeave)
			})
			if len(running) > masters {
				t.Fatalf("got the masters %v, want at most %d", running, masters)
			}
		}
		w.ChangeImage("v1.1.0")
		w.finish()
		checkEqual(t, nil, w.with("", func(n *kind.Node) bool { return n.Image.Version != "v1.1.0" }), nil)
	}
}

func TestLostOnlyNodeStartsOver(t *testing.T) {
	w := readyGrid(t, grid, 1)
	lost := w.Node("demo-master-0")
	lost.Missing, lost.Silent = true, w.View.Now
	w.finish()
	checkEqual(t, nil, w.with("master", having(stepInit)), []string{"demo-master-1"})
}

func TestRenewalReloadsAllAndRestartsInTurn(t *testing.T) {
	w := readyGrid(t, grid, 3)
	w.View.Now += (250 * 24 * time.Hour).Milliseconds()
	w.round()
	w.round()
	checkEqual(t, nil, w.with("", having(stepReload)), []string{"demo-keeper-0", "demo-keeper-1", "demo-keeper-2", "demo-master-0", "demo-agent-0", "demo-cron-0"})
	w.always = func() {
		if down := w.with("master", func(n *kind.Node) bool { return toldTo(n, stepReload) && !did(n, stepRecover) }); len(down) > 1 {
			t.Fatalf("got %v restarting, want one at a time", down)
		}
	}
	w.finish()
	stale := func(n *kind.Node) bool {
		return !did(n, stepReload) || !strings.Contains(string(w.step(n.VM.Name, stepFiles).Files[1].Content), "renewed")
	}
	checkEqual(t, nil, w.with("", stale), nil)
}

func TestNodeStaysWhileFilesNameIt(t *testing.T) {
	w := readyGrid(t, grid, 3)
	old, written := w.Node("demo-keeper-0"), w.step("demo-keeper-1", "once/keeper.conf")
	address := old.Address().String()
	old.VM.Leaving = true
	w.always = func() {
		if len(w.with("keeper", having(stepLeave))) == 0 {
			return
		}
		checkEqual(t, nil, w.with("master", func(n *kind.Node) bool {
			return !did(n, stepRecover) || strings.Contains(string(w.step(n.VM.Name, stepFiles).Files[3].Content), address)
		}), nil)
	}
	w.finish()
	checkEqual(t, nil, w.step("demo-keeper-1", "once/keeper.conf"), written)
}

func TestRestartWaitsForTheOnlyServiceNodesSuccessor(t *testing.T) {
	w := newGrid(t, mustLoad(grid), &model.Cluster{Service: model.NodeGroup{Count: 1}})
	w.finish()
	w.Node("demo-keeper-0").VM.Leaving = true
	w.always = func() {
		if restarted := w.with("master", having(stepReload)); len(restarted) > 0 && !served(w.Node("demo-keeper-1")) {
			t.Fatalf("got %v restarted for a keeper that does not serve yet, want none", restarted)
		}
	}
	w.finish()
	checkEqual(t, nil, len(w.with("master", having(stepReload))), 3)
}

func TestNodesFollowTheirOwnImage(t *testing.T) {
	library := new(Library)
	next := edited(grid, "kind.yaml", `text: "{{.Nodes.keeper.Addresses}}"`, "text: new")
	w := readyGrid(t, grid, 3)
	w.View.Image.Definition = grid
	w.ChangeImage("v1.1.0")
	w.View.Image.Definition = next
	var err error
	if w.Kind, err = library.Of(w.View.Image); err != nil {
		t.Fatal(err)
	}
	w.always = func() {
		checkEqual(t, nil, w.with("master", func(n *kind.Node) bool {
			return toldTo(n, stepFiles) && (string(w.step(n.VM.Name, stepFiles).Files[3].Content) == "new") != (n.Image.Version == "v1.1.0")
		}), nil)
	}
	w.finish()

	renamed := &model.NodeImage{Version: "v1.2.0", Definition: edited(next, "kind.yaml", "name: agent", "name: runner")}
	if err := w.Kind.ValidateChange(w.View.Cluster, w.View.Image, renamed); err == nil || !strings.Contains(err.Error(), "it must keep agent") {
		t.Errorf("got %v, want the image without the role agent refused", err)
	}
}

func TestRestoreRunsOnce(t *testing.T) {
	w := readyGrid(t, grid, 3)
	var loads []string
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool {
		if s.ID == stepLoad {
			if loads = append(loads, n.VM.Name+" "+nodestate.Variable(&s, restoreVariable)); len(n.Plan.Observe) > 0 {
				t.Error("a node is observed while it loads a backup")
			}
			w.Node("demo-master-2").VM.Leaving = len(loads) == 2 // changes the script's variables
		}
		return true
	}
	for started := range int64(2) {
		c := w.View.Cluster
		c.State, c.TaskID, c.Restore = model.ClusterResizing, "task", &model.RunningRestore{BackupID: "backup", StartedTime: started}
		w.finish()
	}
	checkEqual(t, nil, loads, []string{"demo-master-0 0", "demo-master-0 1"})
}

func TestFailingTemplateSendsNoPlan(t *testing.T) {
	k := mustLoad(edited(grid, "kind.yaml", ".Nodes.keeper.Addresses", "index .Nodes.master 2"))
	w := newGrid(t, k, &model.Cluster{ControlPlane: model.NodeGroup{Count: 1}})
	w.round()
	w.round()
	if d := w.Last; len(d.Apply) > 0 || d.Failed == nil || !strings.Contains(d.Failed.Message, "kind.yaml:23: ") {
		t.Errorf("got %d plans and the error %v, want none and the template's line", len(d.Apply), d.Failed)
	}
}

func TestEndpointWithoutHolderIsReported(t *testing.T) {
	w := readyGrid(t, grid, 3)
	w.round()
	w.Agents.Observe("demo-master-0", observeDown, []string{seenNoEndpoint})
	if c := model.ConditionOf(w.Decide().Conditions, "ControlPlaneReady"); c.Status != "False" || c.Message != "nothing answers at https://100.64.10.9:443" {
		t.Errorf("got %+v, want False because nothing answers", c)
	}
}

func TestConvergesWithEveryGroup(t *testing.T) {
	k := mustLoad(grid)
	for _, r := range kindtest.Histories(t, 4) {
		w := newGrid(t, k, &model.Cluster{WorkerCount: r.IntN(3), ControlPlane: model.NodeGroup{Count: 1 + 2*r.IntN(2)}})
		w.Tolerates = func(n *kind.Node) bool { return n.VM.Role != "keeper" && n.VM.Role != "master" }
		kindtest.CheckConvergence(t, w.World, r)
	}
}
