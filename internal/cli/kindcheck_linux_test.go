package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/simulation"
)

func TestAllKindsInTheRepositoryPassTheCheck(t *testing.T) {
	shipped, err := filepath.Glob("../../kinds/*/kind.yaml")
	if err != nil || len(shipped) == 0 {
		t.Fatalf("got %v, %v; want the kinds that ship", shipped, err)
	}
	examples, err := filepath.Glob("../../examples/*/kind.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range slices.Concat(shipped, examples, []string{"kindcmd/examplekinds/nats/", "kindcmd/examplekinds/etcd/"}) {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) {
			t.Parallel()
			if _, stderr, code := newConsole(t).run("", "kind", "check", filepath.Dir(file)); code != ExitOK || stderr != "" {
				t.Errorf("got exit %d and %s, want no error and no warning", code, stderr)
			}
		})
	}
}

func TestCheckLosesAStatelessMaster(t *testing.T) {
	if got, want := newConsole(t).mustRun("", "kind", "check", "../../kinds/spark"), "replaced demo-master-0"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInitWritesAKindThatPassesTheCheck(t *testing.T) {
	c := newConsole(t)
	dir := filepath.Join(c.home, "my-broker")
	if got := c.mustRun("", "kind", "init", dir); !strings.Contains(got, "--type MY_BROKER") {
		t.Errorf("got %q, want the command that creates a cluster of type MY_BROKER", got)
	}
	var stages []simulation.Stage
	if err := json.Unmarshal([]byte(c.mustRun("", "-o", "json", "kind", "check", dir)), &stages); err != nil {
		t.Fatal(err)
	}
	var played []string
	for _, stage := range stages {
		if !stage.Skipped {
			played = append(played, stage.Name)
		}
	}
	const want = "definition, recipe, scripts, create, create, create, create, create, connect, grow, lose a voter, upgrade, renew certificates, shrink"
	if got := strings.Join(played, ", "); got != want {
		t.Errorf("got the stages %s, want %s", got, want)
	}
}

func TestInitWritesNothingAfterAMistake(t *testing.T) {
	c := newConsole(t)
	writeFile(t, filepath.Join(c.home, "taken", "recipe.yaml"), "mine")
	for dir, want := range map[string]string{"taken": "recipe.yaml exists", "42": "--type", "kubernetes": "--type"} {
		_, stderr, code := c.run("", "kind", "init", filepath.Join(c.home, dir))
		if _, err := os.Stat(filepath.Join(c.home, dir, "kind.yaml")); code == ExitOK || !strings.Contains(stderr, want) || err == nil {
			t.Errorf("%s: got exit %d and %q, want %q and no kind.yaml", dir, code, stderr, want)
		}
	}
}

func TestCheckNamesTheMistake(t *testing.T) {
	const template = "templates/nats-server.conf"
	for _, test := range []struct{ file, old, new, want string }{
		{"kind.yaml", "title:", "titel:", "kind.yaml:6: "},
		{"recipe.yaml", "packages:", "pakages:", "recipe.yaml:5: "},
		{"scripts/complete.sh", "set -e", "fi", "scripts/complete.sh:3: "},
		{template, "port: 4222", "{{if .Settings.debug}}{{index .Nodes.server 7}}{{end}}", template + ":2"},
		{template, "port: 4222", "{{if eq (len .Nodes.server) 5}}{{index .Nodes.server 7}}{{end}}", "create --role server=5: "},
		{template, "port: 4222", "{{if and .Settings.debug (eq .Node.Number 3)}}{{index .Nodes.server 7}}{{end}}", "lose a voter demo-server-0: "},
		{"kind.yaml", "NATS_CA:", "LD_PRELOAD:", "LD_PRELOAD"},
	} {
		c := newConsole(t)
		dir := filepath.Join(c.home, "broker")
		c.mustRun("", "kind", "init", dir)
		content, err := os.ReadFile(filepath.Join(dir, test.file))
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(dir, test.file), strings.Replace(string(content), test.old, test.new, 1))
		if _, stderr, code := c.run("", "kind", "check", dir); code != ExitError || strings.Count(stderr, test.want) != 1 {
			t.Errorf("%s: got exit %d and %q, want %q once", test.new, code, stderr, test.want)
		}
	}
}
