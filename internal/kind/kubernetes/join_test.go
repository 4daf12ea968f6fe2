package kubernetes

import (
	"bytes"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// joining returns a cluster whose workers have just been told to join.
func joining(t *testing.T, workers int) *world {
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: workers})
	w.Settle(t, 1)
	return w
}

// holders returns the nodes whose plans contain a key.
func holders(t *testing.T, w *world, key []byte) (names []string) {
	for _, n := range w.View.Nodes {
		for _, f := range files(t, &n) {
			if bytes.Contains(f.Content, key) {
				names = append(names, n.VM.Name)
			}
		}
	}
	return names
}

func TestCertificateServesOneJoin(t *testing.T) {
	w := joining(t, 2)
	name := nodeSecret(ofKubelet, "demo-worker-0", w.Node("demo-worker-0").Address())
	key := w.View.Secrets[name].Key
	expect := func(when string, want ...string) {
		t.Helper()
		w.Settle(t, 0)
		_, stored := w.View.Secrets[name]
		if got := holders(t, w, key); !slices.Equal(got, want) || stored != (want != nil) {
			t.Errorf("%s: got the key in the plans of %v (stored: %t), want %v", when, got, stored, want)
		}
	}
	expect("before the join", "demo-worker-0")
	if err := w.Agents.Run("demo-worker-0", stepJoined); err != nil {
		t.Fatal(err)
	}
	expect("after the join")
	w.Settle(t, 3)
	w.Node("demo-worker-0").Report = &plan.Report{}
	expect("after a false, empty report")
	w.Resize("workers", 3)
	expect("while another worker joins")
}

func TestWorkersJoinInBatches(t *testing.T) {
	w := joining(t, maxJoining+1)
	admitted := func() int {
		return newCluster(&w.View).Workers.Count(func(n *node) bool { return n.ToldTo(stepJoined) })
	}
	if got := admitted(); got != maxJoining {
		t.Errorf("got %d workers that may join, want %d", got, maxJoining)
	}
	if err := w.Agents.Run("demo-worker-0", stepJoined); err != nil {
		t.Fatal(err)
	}
	w.Settle(t, 0)
	if got := admitted(); got != maxJoining+1 {
		t.Errorf("after one has joined: got %d workers that may join, want all %d", got, maxJoining+1)
	}
}
