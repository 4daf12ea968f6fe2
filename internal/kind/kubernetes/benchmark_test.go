package kubernetes

import (
	"bytes"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	verifiesKubelets = "kubelet-certificate-authority"
	expiresTokens    = "service-account-extend-token-expiration"
)

func expectFlag(t *testing.T, w *world, flag string, want bool) {
	t.Helper()
	for _, n := range w.View.Nodes {
		if n.VM.Role != RoleMaster {
			continue
		}
		if got := bytes.Contains(files(t, &n)[initConfigFile].Content, []byte(flag)); got != want {
			t.Errorf("%s has --%s: got %t, want %t", n.VM.Name, flag, got, want)
		}
	}
}

func TestNewClustersFollowTheBenchmark(t *testing.T) {
	w := settled(t, 2)
	expectFlag(t, w, verifiesKubelets, true)
	expectFlag(t, w, expiresTokens, true)

	for _, n := range w.View.Nodes {
		if !nodestate.HasStep(*n.Plan, stepKubeletServer) {
			t.Errorf("%s has no certificate for its kubelet", n.VM.Name)
		}
	}
}

func TestUpgradesFollowTheBenchmark(t *testing.T) {
	w := older(t)
	expectFlag(t, w, "profiling", false)

	for _, upgrade := range []struct {
		version        string
		harden, expire bool
	}{{"v9.8.8", false, false}, {"v9.8.9", true, true}, {"v9.8.10", false, true}} {
		w.View.Cluster.Benchmark = w.View.Cluster.Benchmark.Upgraded(upgrade.harden)
		w.ChangeImage(upgrade.version)
		if err := w.RunAll(); err != nil || !w.Last.Ready {
			t.Fatalf("%s: got %v, %v; want a ready cluster", upgrade.version, w.Describe(w.Last), err)
		}

		expectFlag(t, w, verifiesKubelets, true)
		expectFlag(t, w, expiresTokens, upgrade.expire)
	}
}

func TestKubeletsAreVerifiedOnlyOnceAllHaveCertificates(t *testing.T) {
	w := older(t)
	w.View.Cluster.Benchmark = model.BenchmarkHarmless
	w.ChangeImage("v9.8.8")

	// The agent of one worker reports, but has not done its new step yet.
	for range 20 {
		w.Decide()
		if err := w.CarryOut(); err != nil {
			t.Fatal(err)
		}

		for i, n := range w.View.Nodes {
			w.View.Nodes[i].VM.State = model.VMStarted
			if n.Plan == nil || n.VM.Name == "demo-worker-1" {
				continue
			}
			if n.VM.Benchmark != "" && nodestate.HasStep(*n.Plan, stepAPI) {
				t.Fatalf("%s starts an API server that would refuse the kubelet of demo-worker-1", n.VM.Name)
			}
			if err := w.Agents.Run(n.VM.Name, "all"); err != nil {
				t.Fatal(err)
			}
		}
	}

	if err := w.RunAll(); err != nil || !w.Last.Ready {
		t.Fatalf("got %v, %v; want a ready cluster", w.Describe(w.Last), err)
	}
	expectFlag(t, w, verifiesKubelets, true)
}
