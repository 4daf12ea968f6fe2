package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckFindsPlantedMistakes(t *testing.T) {
	const spec, join, env = "kind.yaml", "scripts/join.sh", "templates/etcd.env"
	const refused, warned = ExitError, ExitOK
	for _, tt := range []struct {
		file, old, now string
		code           int
		want           string
	}{
		{spec, "ports: [2379]", "ports: [2380]", refused, "add 2379"},
		{spec, "found: scripts/", "found: script/", refused, "will not find script/found.sh"},
		{spec, "run: scripts/join.sh", "run: exit 1", refused, "always fails"},
		{spec, "/cert.pem", "/client.pem", refused, "users get no file client.pem"},
		{spec, "[etcd.service]", "[etcd.servce]", refused, "no type that systemd knows"},
		{spec, "files: {", `files: {/a.yml: {text: "a: b: c", once: true}, `, refused, "gives an invalid file: a.yml:1"},
		{spec, "files: {", `files: {/a.json: {text: "[{{range .Nodes.member}}1,{{end}}]"}, `, refused, "gives an invalid file"},
		{spec, "files: {", `files: {/a.xml: {text: "<a><b></a>"}, `, refused, "gives an invalid file"},
		{join, "$PLEIAD_ADDRESS", "$PLEIAD_SUBJECT_ADDRESS", refused, "join.sh:6: PLEIAD_SUBJECT_ADDRESS is empty"},
		{env, ".Node.Name", ".Subject.Name", refused, "have a subject"},
		{env, ".Node.Name", "sub 2 1", refused, "there are add, base64"},
		{env, "{{.Node.Name}}", "$PLEIAD_NAME", warned, "only scripts get"},
		{env, ".Node.Name", ".User.Name", warned, "empty outside access"},
		{join, "$PLEIAD_NAME", "{{.Node.Name}}", warned, "join.sh:9: a script is not a template"},
		{join, "$PLEIAD_NAME", "$PLEAID_NAME", warned, "did you mean $PLEIAD_NAME"},
		{join, `[ -z "$own" ]`, `[[ -z $own ]]`, warned, "join.sh:7: sh does not have [["},
		{"scripts/common.sh", "set -e", "", warned, `start it with "set -e"`},
		{spec, "demote:", "# demote:", warned, "add demote or forget"},
		{spec, "demote: scripts/demote.sh", "demote: sync", warned, "demote.sh:1: nothing uses this file"},
		{spec, "type: STORE", "type: VALKEY", warned, "ships with Pleiad"},
		{spec, "owner: etcd}", "owner: etcdd}", warned, "did you mean etcd?"},
		{spec, "[etcd.service]", "[etccd.service]", warned, "did you mean etcd?"},
		{spec, "count: 3", "check: echo lagging\n    symptoms: {laging: {cause: it lags}}", warned, "never appears"},
		{spec, "count: 3", "check: echo out\n    symptoms: {out: {remedy: rejoin}}", warned, "needs a script of that name"},
		{spec, "\naccess:", "  - {name: proxy, group: workers, ports: [1], found: sync}\naccess:", warned, "never runs"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			t.Parallel()
			c := newConsole(t)
			dir := filepath.Join(c.home, "store")
			c.mustRun("", "kind", "init", dir, "--example", "etcd")
			content, err := os.ReadFile(filepath.Join(dir, tt.file))
			if err != nil {
				t.Fatal(err)
			}
			writeFile(t, filepath.Join(dir, tt.file), strings.Replace(string(content), tt.old, tt.now, 1))
			if _, stderr, code := c.run("", "kind", "check", dir); code != tt.code || !strings.Contains(stderr, tt.want) {
				t.Errorf("%s: got exit %d and %q, want %d and %q", tt.now, code, stderr, tt.code, tt.want)
			}
		})
	}
}

func TestCheckShowsRenderedFiles(t *testing.T) {
	c := newConsole(t)
	const file, want = "member/etc/default/etcd", "ETCD_NAME=demo-member-0\n"
	if got := c.mustRun("", "kind", "check", "kindcmd/examplekinds/etcd", "--render", "-"); !strings.Contains(got, file+" <==\n"+want) {
		t.Errorf("got %s, want %s with %s", got, file, want)
	}
	c.mustRun("", "kind", "check", "kindcmd/examplekinds/etcd", "--render", c.home)
	if got, err := os.ReadFile(filepath.Join(c.home, file)); !strings.HasPrefix(string(got), want) {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}

func TestSchemaHasTheRules(t *testing.T) {
	var schema struct {
		Definitions map[string]struct {
			Properties map[string]struct {
				Enum    []string
				Maximum int
			}
		}
	}
	if err := json.Unmarshal([]byte(newConsole(t).mustRun("", "kind", "schema")), &schema); err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(schema.Definitions["role"].Properties["group"].Enum, schema.Definitions["endpointSpec"].Properties["port"].Maximum)
	if want := "[controlPlane service workers extra] 65535"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
