package kubernetes

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// joining returns a cluster whose workers have just been told to join.
func joining(t *testing.T, workers int) *world {
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: workers})
	w.Settle(t, 1)
	return w
}

// plannedToken returns the bootstrap token in a worker's plan, or "".
func plannedToken(t *testing.T, n *kind.Node) (id, secret string) {
	t.Helper()
	file, ok := files(t, n)[bootstrapConf]
	if !ok {
		return "", ""
	}
	var config struct {
		Users []struct{ User kubeconfigAuth }
	}
	if err := json.Unmarshal(file.Content, &config); err != nil {
		t.Fatal(err)
	}
	id, secret, _ = strings.Cut(config.Users[0].User.Token, ".")
	return id, secret
}

// holders returns the nodes whose plans contain a secret.
func holders(w *world, secret string) (names []string) {
	has := func(b []byte) bool { return bytes.Contains(b, []byte(secret)) }
	for _, n := range w.View.Nodes {
		if slices.ContainsFunc(n.Plan.Steps, func(s plan.Step) bool {
			return s.Command != nil && has(s.Command.Stdin) || slices.ContainsFunc(s.Files, func(f plan.File) bool { return has(f.Content) })
		}) {
			names = append(names, n.VM.Name)
		}
	}
	return names
}

func TestTokenServesOneJoin(t *testing.T) {
	w := joining(t, 2)
	_, secret := plannedToken(t, w.Node("demo-worker-0"))
	expect := func(when string, want ...string) {
		t.Helper()
		w.Settle(t, 0)
		if got := holders(w, secret); !slices.Equal(got, want) {
			t.Errorf("%s: got the token in the plans of %v, want %v", when, got, want)
		}
	}
	expect("before the join", "demo-master-0", "demo-worker-0")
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

func TestTokensAreDeleted(t *testing.T) {
	w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 2})
	w.trackEffects(t)
	run := func(name string, wantTokens int) {
		t.Helper()
		w.Settle(t, 0)
		w.Agents.RunSteps(w.Node(name), plan.MaxSteps)
		if len(w.tokens) != wantTokens {
			t.Fatalf("after %s ran its plan: got tokens %v, want %d", name, w.tokens, wantTokens)
		}
	}
	run("demo-master-0", 2)
	if got, want := w.tokens[0].StringData["expiration"], "1970-01-03T00:00:00Z"; got != want {
		t.Errorf("got expiration %s, want %s", got, want)
	}
	if got := holders(w, w.View.Secrets[secretTokenKey].Token); got != nil {
		t.Errorf("got the key for all tokens in the plans of %v, want it in none", got)
	}
	run("demo-worker-0", 2)
	w.Resize("workers", 1) // the other worker never joins
	run("demo-master-0", 0)
}
