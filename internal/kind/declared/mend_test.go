package declared

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var faulty = map[string]string{
	"kind.yaml": `type: FAULTY
endpoint: {scheme: https, port: 443}
roles:
  - name: server
    group: controlPlane
    ports: [443]
    services: [db]
    files: {/etc/db.conf: templates/db.conf}
    reload: systemctl reload db
    prepare: scripts/prepare.sh
    ready: "true"
access: {}
`,
	"scripts/prepare.sh": "faulty",
	"templates/db.conf":  "faulty",
}

var correction = Mend{
	Digest: Digest(faulty),
	Definition: map[string]string{
		"kind.yaml":          strings.Replace(faulty["kind.yaml"], "access:", "title: Corrected\naccess:", 1),
		"scripts/prepare.sh": "corrected", "templates/db.conf": "corrected", "scripts/tidy.sh": "tidy $PLEIAD_ADDRESS",
	},
	Files: []MendedFile{{File: plan.File{Path: "/usr/bin/tool", Mode: "0755", Content: []byte("corrected")}, Was: "sum"}},
	Run:   "scripts/tidy.sh",
}

// stepsAfterMend lets a server with the correction take over a running cluster, and returns the steps that its node then runs.
func stepsAfterMend(t *testing.T, definition map[string]string, fails string) (w *gridWorld, ran []string) {
	t.Helper()
	w = newGrid(t, mustLoad(definition), &model.Cluster{ControlPlane: model.NodeGroup{Count: 1}})
	w.finish()

	k, err := (&Library{Mends: []Mend{correction}}).load(definition)
	if err != nil {
		t.Fatal(err)
	}
	w.Kind = k
	w.Agents.Effect = func(_ *kind.Node, s plan.Step) bool {
		if s.ID != fails {
			ran = append(ran, s.ID)
		}
		return s.ID != fails
	}
	for range 20 {
		w.round()
	}
	return w, ran
}

func TestMendReachesARunningCluster(t *testing.T) {
	w, ran := stepsAfterMend(t, faulty, "")

	if want := []string{stepMendStage, stepMendInstall, stepFiles, stepPrepare, stepReload, stepMend}; !slices.Equal(ran, want) {
		t.Errorf("got the steps %q, want %q", ran, want)
	}
	if got := kind.Describe(w.Kind).Title; got != "Corrected" {
		t.Errorf("got the title %q, want that of the corrected kind.yaml", got)
	}
}

func TestMendLeavesAChangedFolderAlone(t *testing.T) {
	withOwnFiles := maps.Clone(faulty)
	StampFiles(withOwnFiles, map[string]string{"etc/own": ""})

	for _, definition := range []map[string]string{edited(faulty, "scripts/prepare.sh", "faulty", "own"), withOwnFiles} {
		if _, ran := stepsAfterMend(t, definition, ""); len(ran) > 0 {
			t.Errorf("got the steps %q, want none", ran)
		}
	}
}

func TestClusterDoesNotWaitForTheScriptOfAMend(t *testing.T) {
	if w, _ := stepsAfterMend(t, faulty, stepMend); !w.Last.Ready {
		t.Errorf("got %q, want a ready cluster", w.Describe(w.Last))
	}
}

func TestMendScript(t *testing.T) {
	for name, c := range map[string]struct {
		// image has the files of the node before the mend, and want those after it.
		image, want map[string]string
	}{
		"released files":  {map[string]string{"tool": "released"}, map[string]string{"tool": "second", "added": "second"}},
		"a changed file":  {map[string]string{"tool": "own"}, map[string]string{"tool": "own"}},
		"a missing file":  {map[string]string{}, map[string]string{}},
		"a file in place": {map[string]string{"tool": "released", "added": "own"}, map[string]string{"tool": "released", "added": "own"}},
	} {
		t.Run(name, func(t *testing.T) {
			node, dir, bin := t.TempDir(), t.TempDir(), t.TempDir()
			writeProgram(t, bin+"/systemctl", "#!/bin/sh\n")
			for name, content := range c.image {
				writeProgram(t, node+"/"+name, content)
			}

			// The step runs again after a crash, and for each later correction.
			for _, version := range []string{"first", "first", "second"} {
				writeProgram(t, dir+"/new"+node+"/tool", version)
				writeProgram(t, dir+"/new"+node+"/added", version)
				argv := shell(mendScript, dir, node+"/added", "", node+"/tool", fmt.Sprintf("%x", sha256.Sum256([]byte("released"))))
				cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
				cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}

			if got := readFolder(node); !maps.Equal(got, c.want) {
				t.Errorf("got the files %q, want %q", got, c.want)
			}
		})
	}
}

func writeProgram(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
}
