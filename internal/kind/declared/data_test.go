package declared

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var database = map[string]string{"kind.yaml": `type: DATABASE
endpoint: {scheme: https, port: 443}
roles:
  - name: server
    group: controlPlane
    votes: true
    ports: [443]
    disk: {path: /data, sizeGb: 1}
    services: [db]
    ready: "true"
    check: look
    missing: list
    putBack: create
    revive: alone
    review: audit
    symptoms:
      loading: {cause: it is loading, working: true}
      full: {degraded: true}
      locked: {advice: unlock it}
      slow: {remedy: restart}
      torn: {remedy: reset}
access: {}
`}

// dataWorld is a ready cluster of the kind database, whose nodes run their observations.
type dataWorld struct {
	*gridWorld
	// These have the outputs of observations, by the node's number.
	says, disks, misses, pressure, review map[int]string
	// done lists the remedies and the replacements.
	done []string
}

func newDataWorld(t *testing.T, servers int) *dataWorld {
	w := &dataWorld{gridWorld: newGrid(t, mustLoad(database), &model.Cluster{ControlPlane: model.NodeGroup{Count: servers}}),
		says: map[int]string{}, disks: map[int]string{}, misses: map[int]string{}}
	w.always = w.FinishDeletions
	w.finish()
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool {
		if s.ID == stepReset || s.ID == lifecycle.StepEssentials || s.ID == lifecycle.StepRemedy && s.Command.Argv[0] != "true" {
			w.done = append(w.done, fmt.Sprint(s.ID, " ", n.VM.Number))
		}
		return s.ID != stepServe || w.says[n.VM.Number] == ""
	}
	w.pass(time.Minute)
	return w
}

func (w *dataWorld) pass(d time.Duration) {
	const tick = 5 * time.Second
	for range d / tick {
		w.View.Now += tick.Milliseconds()
		w.round()
		for range w.Last.Replace {
			w.done = append(w.done, "replace")
		}
		for _, n := range w.View.Nodes {
			if n.Plan == nil {
				continue
			}
			outputs := map[string]string{observeSelf: w.says[n.VM.Number], diskspace.ObservationID: w.disks[n.VM.Number],
				observeMissing: w.misses[n.VM.Number], observePressure: w.pressure[n.VM.Number], observeReview: w.review[n.VM.Number]}
			for _, o := range n.Plan.Observe {
				w.Agents.Observe(n.VM.Name, o.ID, []string{outputs[o.ID]})
			}
		}
	}
}

// after checks all that has been done to the nodes once some more time has passed.
func (w *dataWorld) after(d time.Duration, want ...string) {
	w.t.Helper()
	if w.pass(d); !slices.Equal(w.done, want) {
		w.t.Fatalf("got %q, want %q", w.done, want)
	}
}

func (w *dataWorld) checkCondition(condition, want string) {
	w.t.Helper()
	c := model.ConditionOf(w.Last.Conditions, condition)
	if got := strings.Join([]string{c.Status, c.Reason, c.Message, c.Action}, "; "); !strings.Contains(got, want) {
		w.t.Errorf("got %s: %s, want %s", condition, got, want)
	}
}

func TestWorkingNodeIsLeftAloneUntilItStalls(t *testing.T) {
	for _, servers := range []int{1, 3} {
		w := newDataWorld(t, servers)
		for progress := range 6 {
			w.says[0] = fmt.Sprint("loading ", progress)
			w.after(5 * time.Minute)
		}
		w.checkCondition("NodesReady", "demo-server-0: it is loading; wait")
		w.after(6*time.Minute, "remedy 0")
	}
}

func TestNewTroubleGetsItsOwnTime(t *testing.T) {
	w := newDataWorld(t, 3)
	w.says[1] = "full"
	w.after(30 * time.Minute)
	w.says[1] = seenUnready
	w.after(20 * time.Second)
	w.after(time.Minute, "remedy 1")
}

func TestNewSymptomGetsAGracePeriod(t *testing.T) {
	w := newDataWorld(t, 3)
	w.says = map[int]string{0: "locked", 1: "locked", 2: "locked"}
	w.after(time.Hour)
	w.says = map[int]string{1: "slow"}
	w.after(30 * time.Second)
	w.after(time.Minute, "remedy 1")
	w.after(time.Minute, "remedy 1", "replace")
}

func TestChangingSymptomsDoNotPutOffRepair(t *testing.T) {
	w := newDataWorld(t, 3)
	for i := range 32 {
		w.says[1] = fmt.Sprint("error ", i)
		w.pass(20 * time.Second)
	}
	w.after(0, "remedy 1", "remedy 1", "remedy 1", "replace")
}

func TestDamagedNodesStartOverOnlyFromAHealthyOne(t *testing.T) {
	w := newDataWorld(t, 3)
	w.says = map[int]string{0: "torn", 1: "torn", 2: "loading 1"}
	w.after(5 * time.Minute)
	w.checkCondition("NodesReady", "--from-backup")

	w.always = func() {
		if busy := w.with("", func(n *kind.Node) bool { return toldTo(n, stepReset) && !did(n, stepReset) }); len(busy) > 1 {
			t.Errorf("got %q stopped at once, want one", busy)
		}
	}
	delete(w.says, 2)
	w.after(5*time.Minute, "reset 0", "reset 1")
	clear(w.says)
	w.pass(time.Minute)
	w.says[0] = "torn"
	w.after(time.Minute, "reset 0", "reset 1", "reset 0")
}

func TestSlowStartIsNotInterrupted(t *testing.T) {
	w := newDataWorld(t, 1)
	w.says[0] = "stopped db.service"
	for _, want := range []string{"start", "restart"} {
		w.pass(5 * time.Minute)
		steps := w.Node("demo-server-0").Plan.Steps
		remedy := steps[slices.IndexFunc(steps, func(s plan.Step) bool { return s.ID == lifecycle.StepRemedy })]
		if got := remedy.Command.Argv; !slices.Contains(got, want) {
			t.Errorf("got the remedy %q, want %s", got, want)
		}
	}
}

func TestOnlyServerKeepsItsDamagedData(t *testing.T) {
	w := newDataWorld(t, 1)
	w.says[0] = "torn"
	w.after(30 * time.Minute)
}

func TestSuccessorStartsOverFromADamagedDisk(t *testing.T) {
	w := newDataWorld(t, 3)
	w.Node("demo-server-1").VM.Leaving, w.says[3] = true, "torn"
	w.after(5*time.Minute, "replace", "reset 3")
}

func TestConditionNamesTheFullestDisk(t *testing.T) {
	w := newDataWorld(t, 3)
	w.checkCondition("DiskSpace", "True")
	w.disks[0] = "/ 80"
	w.after(time.Minute)
	w.checkCondition("DiskSpace", "False; NearlyFull; the root disk of demo-server-0 is at least 80% full")
	w.disks[2] = "/ 85\n/data 95"
	w.after(time.Minute)
	w.checkCondition("DiskSpace", "False; Full; the data disk of demo-server-2 is at least 95% full; 3 disks")
	clear(w.disks)
	w.after(time.Minute)
	w.checkCondition("DiskSpace", "True")
}

func TestReviewNamesAndChangesNothing(t *testing.T) {
	w := newDataWorld(t, 3)
	w.review = map[int]string{0: "it is paused; resume it\nit is closed; open it"}
	w.after(20 * time.Minute)
	w.checkCondition("ConfigurationSound", "False; ChangedByOwner; it is paused; resume it")
	w.StoreStatus()
	clear(w.review)
	w.after(time.Minute)
	w.checkCondition("ConfigurationSound", "True")
}
