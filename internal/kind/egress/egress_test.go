package egress

import (
	"bytes"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var runtime = Runtime{Unit: "runtime.service", Local: []string{".svc"}, ReadyScript: "exit 0", MaxRestarts: 1}

func bundle(names ...string) string {
	var b strings.Builder
	for _, n := range names {
		b.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(n)}))
	}
	return b.String()
}

// cluster returns a view with started nodes that have no plans.
func cluster(e model.Egress, nodes ...string) kind.View {
	v := kind.View{Now: 10_000_000, Cluster: &model.Cluster{PodCIDR: "10.1.0.0/16"}, Subnet: &model.Subnet{CIDR: "10.0.0.0/20"}, Egress: e}
	for _, n := range nodes {
		v.Nodes = append(v.Nodes, kind.Node{VM: &model.VM{Meta: model.Meta{ID: n, Name: n}, State: model.VMStarted,
			Networks: []model.VMNetwork{{IPAddress: "10.0.0.1"}}}})
	}
	return v
}

// roll plans all nodes of a view and sends the plans. It returns the names of the nodes
// that received a new plan, and the condition.
func roll(t *testing.T, v *kind.View, may func(*nodestate.State) bool) (told []string, c model.Condition) {
	t.Helper()
	var specs []kind.NodeSpec
	for _, n := range v.Nodes {
		specs = append(specs, kind.NodeSpec{Name: n.VM.Name})
	}
	wanted, _ := nodestate.Of(specs, *v)
	var nodes []*nodestate.State
	for i := range wanted {
		n := &wanted[i]
		n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: []plan.Step{{ID: "own", Service: &plan.Service{Unit: "a", State: "started"}}}})
		nodes = append(nodes, n)
	}
	conditions := RollOut(*v, runtime, nodes, may)
	if len(conditions) > 0 {
		c = conditions[0]
	}
	var d kind.Decision
	for _, n := range nodes {
		n.Tell(&d)
		if p, ok := d.Apply[n.Node.VM.ID]; ok {
			if err := p.Validate(); err != nil {
				t.Fatal(err)
			}
			n.Node.Plan = &p
			told = append(told, n.Spec.Name)
		}
	}
	return told, c
}

func anyone(*nodestate.State) bool { return true }

// work makes nodes complete all steps of their plans.
func work(v *kind.View, names ...string) {
	for i := range v.Nodes {
		n := &v.Nodes[i]
		if n.Plan == nil || !slices.Contains(names, n.VM.Name) {
			continue
		}
		n.Report = &plan.Report{NodeID: n.VM.ID}
		for _, s := range n.Plan.Steps {
			n.Report.Results = append(n.Report.Results, plan.StepResult{ID: s.ID, Hash: s.Hash(), State: plan.StepDone})
		}
	}
}

func checkTold(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: told %v, want %v", what, got, want)
	}
}

// Without settings there must be no additional steps and no condition.
func TestNothingSet(t *testing.T) {
	v := cluster(model.Egress{}, "a", "b")
	if _, c := roll(t, &v, anyone); c.Type != "" {
		t.Errorf("got condition %+v, want none", c)
	}
	for _, n := range v.Nodes {
		if len(n.Plan.Steps) != 1 {
			t.Errorf("%s got steps %+v, want only its own", n.VM.Name, n.Plan.Steps)
		}
	}
}

func TestRollOut(t *testing.T) {
	v := cluster(model.Egress{TrustBundle: bundle("one")}, "a", "b", "c")
	told, _ := roll(t, &v, anyone)
	checkTold(t, "nodes without a plan", told, []string{"a", "b", "c"})
	if v.Nodes[0].Plan.Steps[0].ID != StepFiles {
		t.Errorf("got first step %s, want %s", v.Nodes[0].Plan.Steps[0].ID, StepFiles)
	}
	work(&v, "a", "b", "c")

	v.Egress.TrustBundle = bundle("two")
	notA := func(n *nodestate.State) bool { return n.Spec.Name != "a" }
	told, _ = roll(t, &v, notA)
	checkTold(t, "the first node that may restart", told, []string{"b"})
	told, _ = roll(t, &v, anyone)
	checkTold(t, "while that node is busy", told, nil)
	v.Nodes[2].Silent = (2 * nodestate.SuspectAfter).Milliseconds()
	work(&v, "b")
	told, _ = roll(t, &v, notA)
	checkTold(t, "while the only remaining node is silent", told, nil)
	v.Nodes[2].Silent = 0
	told, c := roll(t, &v, notA)
	checkTold(t, "when it reports again", told, []string{"c"})
	if c.Type != Condition || c.Status != "False" || !strings.HasPrefix(c.Message, "1 of 3 nodes") {
		t.Errorf("got condition %+v, want 1 of 3 nodes", c)
	}
	v.Nodes[2].Missing, v.Nodes[2].Silent = true, (4 * nodestate.SuspectAfter).Milliseconds()
	told, _ = roll(t, &v, anyone)
	checkTold(t, "when a node is gone", told, []string{"a"})
	work(&v, "a", "c")
	v.Nodes[2].Missing, v.Nodes[2].Silent = false, 0
	if _, c = roll(t, &v, anyone); c.Status != "True" {
		t.Errorf("got condition %+v, want True", c)
	}
}

// A new node that has not reported yet must not stop the roll-out.
func TestRollOutWithNewNode(t *testing.T) {
	v := cluster(model.Egress{TrustBundle: bundle("one")}, "a", "new")
	roll(t, &v, anyone)
	work(&v, "a")
	v.Egress.TrustBundle = bundle("two")
	told, _ := roll(t, &v, anyone)
	checkTold(t, "with a new node", told, []string{"a", "new"})
}

// The proxy must not be used for the cluster's own addresses. Without a proxy, no variables
// may be set.
func TestProxyFiles(t *testing.T) {
	v := cluster(model.Egress{Proxy: model.Proxy{HTTPProxy: "http://p:1", NoProxy: []string{".x"}}})
	unit, profile := proxyFiles(v, runtime.Local)
	const direct = "localhost,127.0.0.0/8,::1,10.0.0.0/20,10.1.0.0/16,.svc,.x"
	for _, line := range []string{`Environment="HTTP_PROXY=http://p:1"`, `Environment="no_proxy=` + direct + `"`} {
		if !strings.Contains(unit, "[Service]\n") || !strings.Contains(unit, line+"\n") || strings.Contains(unit, "HTTPS_PROXY") {
			t.Errorf("want %s and no HTTPS_PROXY in the unit:\n%s", line, unit)
		}
	}
	out, err := exec.Command("sh", "-c", profile+`echo "$http_proxy $NO_PROXY"`).Output()
	if err != nil || strings.TrimSpace(string(out)) != "http://p:1 "+direct {
		t.Errorf("the shell printed %q, %v", out, err)
	}
	v.Egress.Proxy = model.Proxy{NoProxy: []string{"*"}}
	if unit, profile := proxyFiles(v, nil); strings.Contains(unit+profile, "PROXY") {
		t.Errorf("without a proxy: got variables in\n%s%s", unit, profile)
	}
}

// TestApplyScript runs the script in temporary directories.
func TestApplyScript(t *testing.T) {
	dir, bin := t.TempDir(), t.TempDir()
	for _, name := range []string{"update-ca-certificates", "systemctl"} {
		fake := "#!/bin/sh\necho " + name + " \"$@\" >>" + dir + "/log\n"
		if err := os.WriteFile(filepath.Join(bin, name), []byte(fake), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	kept := filepath.Join(dir, "pleiad-kept.crt")
	for _, name := range []string{kept, filepath.Join(dir, "pleiad-gone.crt"), filepath.Join(dir, "somebody-elses.crt")} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, keep := range [][]string{{kept}, nil, nil} {
		cmd := exec.Command("sh", append([]string{"-c", strings.ReplaceAll(applyScript, trustDir, dir), "sh", "runtime.service"}, keep...)...)
		cmd.Env = append(os.Environ(), "PATH="+bin+":/usr/bin:/bin")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		left, _ := filepath.Glob(filepath.Join(dir, "*.crt"))
		if want := append(keep[:len(keep):len(keep)], filepath.Join(dir, "somebody-elses.crt")); !slices.Equal(left, want) {
			t.Errorf("got files %v, want %v", left, want)
		}
	}
	log, err := os.ReadFile(filepath.Join(dir, "log"))
	const once = "update-ca-certificates --fresh\nsystemctl daemon-reload\nsystemctl restart runtime.service\n"
	if err != nil || !bytes.HasPrefix(log, []byte(once)) {
		t.Errorf("got commands\n%s", log)
	}
}

func TestServicesGetTheProxy(t *testing.T) {
	for want, r := range map[string]Runtime{"": {}, "a.service b.service": {Unit: "a.service", Services: []string{"b.service", "a.service"}}} {
		all := steps(cluster(model.Egress{Proxy: model.Proxy{HTTPProxy: "http://proxy"}}), r, nil)
		argv, dropIns := all[1].Command.Argv, len(all[0].Files)-1
		if argv[4] != want || !strings.Contains(argv[2], "try-restart") || dropIns != len(strings.Fields(want)) {
			t.Errorf("got %d drop-ins and the command %q, want %q restarted only if they run", dropIns, argv, want)
		}
	}
}
