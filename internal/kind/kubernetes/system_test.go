package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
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
