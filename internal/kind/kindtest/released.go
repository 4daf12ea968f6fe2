package kindtest

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// ReleasesDir has a folder for each release, with the recordings of its clusters.
const ReleasesDir = "testdata/releases"

const recordingSuffix = ".json.gz"

// recording is a READY and idle cluster, as a release left it.
type recording struct {
	kind.View
	// Agent is the agent in the cluster's nodes, which can be older than the release.
	Agent agentAbilities
}

// Releases checks that a kind leaves the running clusters of earlier releases alone.
type Releases struct {
	Kind kind.Kind
	// Folder is the folder of the kind's recordings within that of each release. It is empty for the
	// first kind of a package.
	Folder string
	// Library, if set, gives each cluster the kind in its image, as a server does. Kind then only names the type.
	Library kind.Library
	// Prepare adapts a World to the kind. It may be nil.
	Prepare func(w *World)
	// Observe returns the output of an observation in a healthy cluster.
	Observe func(v *kind.View, n *kind.Node, o plan.Observation) string
	// NewSteps has the ids of the steps that running nodes may get, each with the reason why it
	// disturbs nothing. RepeatedSteps has those that they may run again.
	NewSteps, RepeatedSteps map[string]string
}

// Check lets the kind take over each recorded cluster in dir. It fails if a node would repeat a step,
// get a new one, refuse its plan or be taken away, or if the cluster does not stay ready.
func (r Releases) Check(t *testing.T, dir string) {
	t.Helper()
	for _, file := range r.recordings(t, dir) {
		name := strings.TrimSuffix(strings.TrimPrefix(file, dir+"/"), recordingSuffix)
		t.Run(name, func(t *testing.T) {
			if problems := r.takeOver(t, readRecording(t, file)); len(problems) > 0 {
				t.Errorf("the running cluster is disturbed:\n%s", strings.Join(problems, "\n"))
			}
		})
	}
}

// Images returns the images of the clusters that are recorded in dir, by release.
func (r Releases) Images(t *testing.T, dir string) map[string]*model.NodeImage {
	t.Helper()
	images := map[string]*model.NodeImage{}
	for _, file := range r.recordings(t, dir) {
		release, _, _ := strings.Cut(strings.TrimPrefix(file, dir+"/"), "/")
		images[release] = readRecording(t, file).Image
	}
	return images
}

// kindOf returns the kind that the clusters with an image follow.
func (r Releases) kindOf(t *testing.T, image *model.NodeImage) kind.Kind {
	t.Helper()
	if r.Library == nil {
		return r.Kind
	}

	k, err := r.Library.Of(image)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// takeOver returns what disturbs a recorded cluster, at once and an hour later.
func (r Releases) takeOver(t *testing.T, rec recording) []string {
	t.Helper()
	w := &World{simulation.Of(r.kindOf(t, rec.Image), rec.View)}
	if r.Prepare != nil {
		r.Prepare(w)
	}
	a := newAudit(rec, r.NewSteps)
	a.repeatedSteps = r.RepeatedSteps
	for _, wait := range []time.Duration{time.Second, time.Hour} {
		w.View.Now += wait.Milliseconds()
		if err := r.settle(w, a.inspect); err != nil {
			a.note("%v", err)
		}
		if !w.Last.Ready || w.Last.Failed != nil {
			a.note("the cluster is not ready after %v: %s", wait, strings.Join(w.Describe(w.Last), "; "))
		}
	}
	for _, dropped := range a.droppedSteps() {
		t.Log(dropped)
	}
	return a.problems
}

// settle carries out decisions until nothing changes. It decides after a node has received its plan
// and after each step, because a plan that is wrong only for a moment makes a real agent repeat steps.
func (r Releases) settle(w *World, inspect func(*World)) error {
	const patience = 1000
	for round, quiet := 0, 0; quiet < 3; round++ {
		if round == patience {
			return fmt.Errorf("the cluster still changes after %d decisions", patience)
		}
		w.Decide()
		inspect(w)
		if err := w.CarryOut(); err != nil {
			return err
		}
		w.StoreStatus()
		w.FinishDeletions()
		quiet++
		if !Idle(w.Last) {
			quiet = 0
		}
		for i := range w.View.Nodes {
			if r.advance(w, &w.View.Nodes[i]) {
				quiet = 0
			}
		}
	}
	return nil
}

// advance lets a node start, acknowledge a new plan, or run one step, and reports whether it had
// anything to do.
func (r Releases) advance(w *World, n *kind.Node) bool {
	if n.VM.State == model.VMCreating {
		n.VM.State = model.VMStarted
		return true
	}
	if n.VM.State != model.VMStarted || n.Plan == nil {
		return false
	}
	before, steps := n.Report, 1
	if before == nil || before.PlanHash != n.Plan.Hash() {
		steps = 0
	}
	busy := steps == 0 || !before.AllDone(*n.Plan)
	w.Agents.RunSteps(n, steps)
	if before != nil {
		n.Report.Facts = before.Facts
	}
	for _, o := range n.Plan.Observe {
		if !slices.ContainsFunc(n.Report.Observed, func(seen plan.Observed) bool { return seen.ID == o.ID }) {
			n.Report.Observed = append(n.Report.Observed, plan.Observed{ID: o.ID, Output: r.Observe(&w.View, n, o)})
		}
	}
	return busy
}

// recordings returns the files of all releases in dir, the oldest release first.
func (r Releases) recordings(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*", r.Folder, "*"+recordingSuffix))
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded clusters in %s: %v", dir, err)
	}
	return files
}

// readRecording refuses unknown fields, so that renaming a field of the view cannot silently empty it.
func readRecording(t *testing.T, file string) (rec recording) {
	t.Helper()
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	d := json.NewDecoder(unpacked)
	d.DisallowUnknownFields()
	if err := d.Decode(&rec); err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	return rec
}
