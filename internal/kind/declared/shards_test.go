package declared

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var ring = map[string]string{"kind.yaml": `type: RING
endpoint: {scheme: https, port: 443}
backups: {format: tar}
defaults:
  ports: [443]
  disk: {path: /data, sizeGb: 1, sharded: true}
  flavor: {minimumMemoryMb: 1024}
  certificates: [{dir: /tls}]
  services: [db]
  join: join
  ready: "true"
  check: look
  restart: restart
  shed: give
  forget: forget $PLEIAD_SUBJECT_REPLACED
  backup: save
  symptoms:
    behind: {working: true}
roles:
  - {name: server, group: controlPlane, counts: [1, 3, 4], fewest: count, unpack: read, restore: load}
  - {name: worker, group: workers}
access: {}
`}

// ringWorld is a ready cluster with sharded data on three servers and two workers.
type ringWorld struct {
	*gridWorld
	// says has the outputs of the nodes' checks, by name.
	says map[string]string
	// misses has the outputs of their surveys.
	misses map[string]string
	fewest string
}

func newRingWorld(t *testing.T) *ringWorld {
	spec := &model.Cluster{ControlPlane: model.NodeGroup{Count: 3}, WorkerCount: 2}
	w := &ringWorld{gridWorld: newGrid(t, mustLoad(ring), spec), says: map[string]string{}}

	w.always = func() {
		w.FinishDeletions()

		joining := w.with("", func(n *kind.Node) bool { return toldTo(n, stepJoin) && !did(n, stepServe) })
		leaving := w.with("", func(n *kind.Node) bool { return toldTo(n, stepLeave) })
		restarting := w.with("", func(n *kind.Node) bool { return toldTo(n, stepReload) && !did(n, stepRecover) })
		if away := slices.Concat(joining, leaving, restarting); len(away) > 1 {
			t.Fatalf("got %q joining, %q leaving and %q restarting, want one node at a time", joining, leaving, restarting)
		}
	}

	w.finish()
	w.pass(time.Minute)
	return w
}

func (w *ringWorld) observe() {
	for _, n := range w.View.Nodes {
		if n.Plan == nil || n.Report == nil {
			continue
		}

		outputs := map[string]string{observeSelf: w.says[n.VM.Name], observeDown: w.misses[n.VM.Name], observeFewest: w.fewest}
		for _, o := range n.Plan.Observe {
			w.Agents.Observe(n.VM.Name, o.ID, []string{outputs[o.ID]})
		}
	}
}

func (w *ringWorld) pass(d time.Duration) {
	const tick = 5 * time.Second
	for range d / tick {
		w.View.Now += tick.Milliseconds()
		w.round()
		w.observe()
	}
}

// record returns a list that gets "NODE STEP" for each step with that prefix, and the value of SUBJECT_REPLACED if it has one.
func (w *ringWorld) record(prefix string) *[]string {
	var done []string
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool {
		if strings.HasPrefix(s.ID, prefix) {
			done = append(done, strings.TrimSpace(n.VM.Name+" "+s.ID+" "+nodestate.Variable(&s, "PLEIAD_SUBJECT_REPLACED")))
		}
		return true
	}
	return &done
}

func TestCutOffLeaderIsTheOneToMend(t *testing.T) {
	w := newRingWorld(t)
	w.misses = map[string]string{"demo-server-0": "demo-server-1\ndemo-server-2\ndemo-worker-0\ndemo-worker-1"}
	w.pass(time.Minute)
	checkEqual(t, nil, w.with("", having(lifecycle.StepRemedy)), []string{"demo-server-0"})

	w.misses["demo-server-0"] = "demo-server-2\ndemo-worker-0\ndemo-worker-1"
	w.pass(time.Minute)
	checkEqual(t, nil, w.with("", having(lifecycle.StepRemedy)), []string{"demo-server-2", "demo-worker-0", "demo-worker-1"})
}

func TestShardsRestartInTurn(t *testing.T) {
	w := newRingWorld(t)
	w.View.Now += (250 * 24 * time.Hour).Milliseconds()
	w.finish()

	checkEqual(t, nil, len(w.with("", having(stepReload))), 5)
}

func TestShardsWaitForOneThatIsBehind(t *testing.T) {
	w := newRingWorld(t)
	w.says["demo-worker-1"] = "behind 1"
	w.pass(time.Minute)

	service := lifecycle.Service(newCluster(mustLoad(ring), &w.View).Cluster)[w.Node("demo-server-1").VM.ID]
	for _, risk := range []error{service.RestartRisk, service.ReplaceRisk} {
		if risk == nil || !strings.Contains(risk.Error(), "because demo-worker-1 does not work") {
			t.Errorf("got the risk %v, want one that names demo-worker-1", risk)
		}
	}
	if _, _, err := mustLoad(ring).PlanBackup(w.View); err == nil {
		t.Error("got a backup, want none without the part of demo-worker-1")
	}

	w.Replace(w.Node("demo-server-1"))
	w.pass(3 * time.Minute)
	checkEqual(t, nil, w.with("", having(stepLeave)), nil)
	checkEqual(t, nil, w.Node("demo-server-1") != nil, true)

	clear(w.says)
	w.finish()
	checkEqual(t, nil, w.Node("demo-server-1") == nil, true)
}

func TestReplacedShardKeepsItsData(t *testing.T) {
	w := newRingWorld(t)
	shed := w.record(stepShed)
	w.ChangeImage("v1.1.0")
	w.finish()
	checkEqual(t, nil, *shed, nil)

	forgotten := w.record(lifecycle.Remove.Step(""))
	w.Replace(&w.View.Nodes[len(w.View.Nodes)-1])
	w.finish()
	if len(*forgotten) != 1 || !strings.HasSuffix((*forgotten)[0], " true") {
		t.Errorf("got %q, want one node that is forgotten as replaced", *forgotten)
	}
}

func TestRemovedShardGivesItsDataAway(t *testing.T) {
	for _, force := range []bool{false, true} {
		w := newRingWorld(t)
		shed, emptied := w.record(stepShed), map[string]bool{}

		check := w.always
		w.always = func() {
			for _, h := range w.Last.Holders {
				if h.Shed {
					emptied[h.NodeID] = true
				}
			}
			check()
		}

		w.View.Cluster.ForceDrain = force
		w.Resize(nodespec.DefaultPool, 0)
		w.finish()

		want := []string{"demo-worker-0 shed", "demo-worker-1 shed"}
		if force {
			want = nil
		}
		checkEqual(t, nil, *shed, want)
		checkEqual(t, nil, len(emptied), len(want))
	}
}

func TestShardThatCannotShedStays(t *testing.T) {
	w := newRingWorld(t)
	w.Agents.Effect = func(_ *kind.Node, s plan.Step) bool { return s.ID != stepShed }
	w.Resize(nodespec.DefaultPool, 1)
	w.pass(5 * time.Minute)

	n := w.Node("demo-worker-1")
	if n == nil || did(n, stepLeave) {
		t.Fatal("demo-worker-1 has left, want it to stay with its data")
	}
}

func TestRebuildGathersTheShardsBeforeItLoadsThem(t *testing.T) {
	w := newRingWorld(t)
	retired, err := mustLoad(ring).PlanRebuild(w.View, &model.ClusterBackup{Version: "v1.0.0"}, kind.Origin{})
	if err != nil {
		t.Fatal(err)
	}

	w.always = w.FinishDeletions
	w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterResizing, "task-rebuild"
	w.View.Cluster.Restore = &model.RunningRestore{BackupID: "backup", StartedTime: w.View.Now, Retired: retired}

	var serving []int
	w.Agents.Effect = func(_ *kind.Node, s plan.Step) bool {
		if s.ID == stepUnpack || s.ID == stepLoad {
			serving = append(serving, len(w.with("", func(n *kind.Node) bool { return did(n, stepServe) })))
		}
		return true
	}

	w.finish()
	checkEqual(t, nil, serving, []int{5, 5})
}

func TestShrinkNeedsRoomForTheShards(t *testing.T) {
	w := newRingWorld(t)
	w.fewest = "1 there is data; keep it\n4 table big has 4 copies; lower that"
	w.pass(time.Minute)

	shrink := func(workers int) error {
		after := w.View.Cluster.Clone()
		after.Pools[0].Count = workers
		return kind.CheckShrink(mustLoad(ring), w.View.Cluster, after, func(*model.Cluster) (kind.View, error) { return w.View, nil })
	}

	checkEqual(t, shrink(1), true, true)
	refusal := model.AsError(shrink(0))
	checkEqual(t, nil, refusal.Message, "cluster demo needs at least 4 nodes with data, and would have 3: table big has 4 copies")
	checkEqual(t, nil, refusal.Action, "lower that")
}

func TestFlavorBelowTheMinimumIsRefused(t *testing.T) {
	fit := func(memoryMB int64) error {
		return mustLoad(ring).Fit(&model.Cluster{}, nil, kind.NodeSpec{Role: "worker", Flavor: "tiny"}, model.Capacity{Memory: memoryMB << 20})
	}

	checkEqual(t, fit(1024), true, true)
	checkEqual(t, nil, model.AsError(fit(512)).Message, "flavor tiny has 512 MB of memory, and a worker needs at least 1024")
}

func TestShardedKindsAreChecked(t *testing.T) {
	for _, tt := range []struct{ old, now, want string }{
		{"  shed: give\n", "", "a sharded role needs this script"},
		{"{working: true}", "{remedy: reset}", "the remedy reset needs a node with the same data"},
		{"{format: tar}", "{format: tar, changeLog: true}", "cannot have a change log"},
		{"group: workers", "group: service", "the nodes of a service cannot be sharded"},
		{", sharded: true", "", "this script is for sharded data"},
	} {
		if _, err := Load(edited(ring, "kind.yaml", tt.old, tt.now)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %q for %q: got %v, want %q", tt.now, tt.old, err, tt.want)
		}
	}
}

func TestUsersGetThePasswordThatOutlastsARotation(t *testing.T) {
	k := mustLoad(edited(small, "kind.yaml", `"{{.Cluster.URL}}"`, `'{{.Secret "admin"}}'`))
	w := newGrid(t, k, &model.Cluster{})
	w.finish()

	w.View.Secrets["admin@admin.2"] = kind.Secret{Token: "next"}
	for _, reached := range []bool{false, true} {
		w.View.Cluster.Keys = model.KeyStates{{Name: "admin", Generation: 2, Stage: model.KeyTrusted, Reached: reached}}

		env, err := k.Environment(w.View, model.ClusterUser{Role: model.RoleOwner}, model.ClusterCredential{})
		checkEqual(t, err, env.Variables[0].Value == "next", reached)
	}
}
