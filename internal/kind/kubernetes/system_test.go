package kubernetes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// systemLines returns the output of systemScript, with changes as for the command "objects".
func systemLines(changes ...string) (lines []string) {
	for _, o := range systemIdentities() {
		if slices.Contains(changes, "-"+o.id) {
			continue
		}
		line := o.id + " version=uid/1 ours=label"
		if o.id == dnsDeployment {
			line += " replicas=2 limits.memory=170Mi"
		}
		for _, change := range changes {
			if words, ok := strings.CutPrefix(change, o.id+":"); ok {
				line += " " + strings.ReplaceAll(words, ",", " ") // later words win
			}
		}
		lines = append(lines, line)
	}
	return lines
}

// applied describes the step that puts back the cluster's own objects.
func applied(n *kind.Node) []string {
	state := nodestate.State{Node: n}
	step := state.Told(stepPutBack)
	if step == nil {
		return []string{"nothing"}
	}
	forced := string(step.Command.Stdin)
	out := []string{fmt.Sprintf("%d objects by force; the Corefile by force: %t, unless it has changed: %t", strings.Count(forced, systemMark),
		strings.Contains(forced, "Corefile: |"), strings.Contains(nodestate.Variable(step, "DEFAULTS"), "Corefile: |"))}
	_, deployment, _ := strings.Cut(forced, "\nkind: Deployment\n")
	for line := range strings.Lines(deployment) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "replicas:") || strings.HasPrefix(line, "resources: {") {
			out = append(out, "CoreDNS "+line)
		}
	}
	return out
}

func TestSystemObjectsAreMarked(t *testing.T) {
	for _, o := range newSystemValues(&settled(t, 1).View, images{}).objects() {
		var whole, reference struct {
			Kind     string
			Metadata struct {
				Name   string
				Labels map[string]string
			}
		}
		if err := yaml.Unmarshal([]byte(o.manifest), &whole); err != nil {
			t.Fatalf("%s: %v", o.id, err)
		}
		if err := yaml.Unmarshal([]byte(o.reference), &reference); err != nil {
			t.Fatalf("reference of %s: %v", o.id, err)
		}
		if whole.Metadata.Labels[systemMark] == "" {
			t.Errorf("%s: got labels %v, want %s", o.id, whole.Metadata.Labels, systemMark)
		}
		if want := whole.Kind + "/" + whole.Metadata.Name; o.id != want || reference.Kind+"/"+reference.Metadata.Name != want {
			t.Errorf("got id %s and reference %+v, want %s", o.id, reference, want)
		}
	}
}

// A new server must restart no pod of a cluster that an earlier release has installed.
func TestOlderClusterGetsOnlyMissingObjects(t *testing.T) {
	w := settled(t, 2)
	w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
	leader := w.Node("demo-master-0")
	installed := step(t, leader, stepSystem).Command
	installed.Stdin = bytes.ReplaceAll(installed.Stdin, []byte(systemMark), []byte("older"))
	if err := w.Agents.Run(leader.VM.Name, "all"); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ change, want string }{
		{"DaemonSet/flannel:version=uid/2", "nothing"},
		{"-DaemonSet/flannel", "1 objects by force"},
		{dnsDeployment + ":replicas=1", "1 objects by force"},
		{dnsDeployment + ":replicas=1,scaled=user", "nothing"},
	} {
		w.Agents.Observe(leader.VM.Name, observeSystem, systemLines(tt.change))
		w.Settle(t, 0)
		if got := applied(leader)[0]; !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.change, got, tt.want)
		}
	}
}
