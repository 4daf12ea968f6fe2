package declared

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

var small = map[string]string{
	"kind.yaml": `type: SMALL
endpoint: {scheme: https, port: 443}
secrets: {admin: password}
settings: [{name: motto, default: hello}, {name: size, type: integer, default: 2, minimum: 1, maximum: 9}]
roles:
  - name: server
    group: controlPlane
    votes: true
    counts: [1, 3]
    ports: [443]
    files: {/etc/small.conf: templates/small.conf}
    ready: scripts/ready.sh
    join: {run: echo $PLEIAD_SETTING_MOTTO, args: "{{.Node.Name}}"}
access: {env: {URL: "{{.Cluster.URL}}"}}
`,
	"scripts/ready.sh":     "#!/bin/sh\n# A comment.\n. scripts/common.sh\nask $PLEIAD_ADDRESS\n",
	"scripts/common.sh":    "# Shared.\nask() { true; }\n",
	"templates/small.conf": "motto {{.Settings.motto}}\npassword {{.Secret \"admin\"}}\n",
}

func edited(definition map[string]string, file, old, now string) map[string]string {
	out := maps.Clone(definition)
	if out[file] = strings.Replace(out[file], old, now, 1); out[file] == definition[file] {
		panic(file + " does not have " + old)
	}
	return out
}

func TestLoadNamesFileAndLine(t *testing.T) {
	for _, tt := range []struct{ file, old, now, want string }{
		{"kind.yaml", "votes:", "vote:", "kind.yaml:8: roles.0.vote: unknown key; did you mean votes?"},
		{"kind.yaml", "[1, 3]", "[1, 4]", "kind.yaml:9: roles.0.counts: 4 voters tolerate no more failures than 3"},
		{"kind.yaml", "scripts/ready.sh", "scripts/redy.sh", "kind.yaml:12: roles.0.ready: the folder has no file scripts/redy.sh"},
		{"kind.yaml", "templates/small.conf", "templates/big.conf", "kind.yaml:11: roles.0.files./etc/small.conf: the folder has no file templates/big.conf"},
		{"kind.yaml", "templates/small.conf", "/etc/passwd", "kind.yaml:11: roles.0.files./etc/small.conf: name a file in templates/"},
		{"kind.yaml", "/etc/small.conf", "/etc/../small.conf", "kind.yaml:11: roles.0.files./etc/../small.conf: must be an absolute path"},
		{"kind.yaml", "    ready: scripts/ready.sh\n", "", "kind.yaml:6: roles.0.ready: a control plane or a service needs this script"},
		{"kind.yaml", "[443]", "[https]", "kind.yaml:10: roles.0.ports.0: must be a port or a range"},
		{"kind.yaml", "[443]", "[]", "kind.yaml:10: roles.0.ports: Pleiad cannot tell whether a node is down"},
		{"kind.yaml", "votes: true", "stopFirst: true", "kind.yaml:8: roles.0.stopFirst: replacing the only node would lose its data"},
		{"kind.yaml", "votes: true", "certificates: [{dir: /tls}]", "kind.yaml:8: roles.0.certificates: add reload or restart"},
		{"kind.yaml", "controlPlane", "workers", "kind.yaml:5: roles: must have 1 to 16 roles, one of them with the group controlPlane"},
		{"kind.yaml", "default: 2", "default: 12", "kind.yaml:4: settings.1.default: must be an integer from 1 to 9"},
		{"kind.yaml", "admin: password", "admin: passphrase", "kind.yaml:3: secrets.admin: must be password, uuid, key, signing-key or ca"},
		{"kind.yaml", "votes: true", "symptoms: {torn: {remedy: reset}}", "kind.yaml:8: roles.0.symptoms: the remedy reset sets the files of a data disk aside"},
		{"kind.yaml", "votes: true", "symptoms: {busy: {working: true, permanent: true}}", "kind.yaml:8: roles.0.symptoms.busy.working: a working node is left alone"},
		{"kind.yaml", "votes: true", "space: protect", "kind.yaml:8: roles.0.space: this script is about a data disk"},
		{"kind.yaml", "roles:", "versions: {series: [7.0, v8.0]}\nroles:", "kind.yaml:5: versions.series.0: must be a major and a minor version"},
		{"kind.yaml", "roles:", "versions: {series: [v8.0, v7.0]}\nroles:", "kind.yaml:5: versions.series.1: must be later than v8.0"},
		{"kind.yaml", "roles:", "versions: {upgrade: any}\nroles:", "kind.yaml:5: versions.upgrade: must be patch, minor or major"},
		{"kind.yaml", "SMALL", "small", "kind.yaml:1: type: must be up to 30 capitals"},
		{"kind.yaml", ".Node.Name", ".Node.Nam", "kind.yaml:13: roles.0.join.args: at <.Node.Nam>: can't evaluate field Nam"},
		{"kind.yaml", ".Node.Name", ".Secret `admin`", "kind.yaml:13: roles.0.join.args: at <.Secret>: error calling Secret: other processes or users could read the secret here"},
		{"scripts/ready.sh", "PLEIAD_ADDRESS", "PLEIAD_IP", "scripts/ready.sh:4: unknown variable PLEIAD_IP"},
		{"scripts/ready.sh", "$PLEIAD_ADDRESS", "$((PLEIAD_NUMBER + PLEIAD_NUMBR))", "scripts/ready.sh:4: unknown variable PLEIAD_NUMBR"},
		{"scripts/ready.sh", "common.sh", "gone.sh", "scripts/ready.sh:3: the folder has no file scripts/gone.sh"},
		{"scripts/common.sh", "ask() { true; }", ". scripts/ready.sh", "scripts/common.sh:2: scripts/ready.sh includes itself"},
		{"templates/small.conf", `"admin"}}`, `"admin"`, "templates/small.conf:3: unclosed action started at templates/small.conf:2"},
		{"templates/small.conf", `"admin"`, `"root"`, `templates/small.conf:2: at <.Secret>: error calling Secret: kind.yaml has no secret "root", only admin, ca`},
		{"templates/small.conf", ".motto", ".moto", `templates/small.conf:1: at <.Settings.moto>: map has no entry for key "moto"`},
		{"templates/small.conf", ".Settings.motto", ".secrets", "templates/small.conf:1: at <.secrets>: secrets is an unexported field"},
		{"templates/small.conf", ".Settings.motto", `readFile "/etc/passwd"`, `templates/small.conf:1: function "readFile" not defined`},
		{"templates/small.conf", "motto ", "{{range 2000000}}x{{end}}", "templates/small.conf:1: the result is longer than 1048576 bytes"},
		{"templates/small.conf", "motto ", strings.Repeat("x", model.MaxDefinitionSize), "kind.yaml:1: the file, its scripts and its templates have"},
	} {
		if _, err := Load(edited(small, tt.file, tt.old, tt.now)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%.40s in %s: got %v, want %s", tt.now, tt.file, err, tt.want)
		}
	}
}

func TestLifetimeInDays(t *testing.T) {
	k := mustLoad(edited(small, "kind.yaml", "access: {", "access: {lifetime: 1d, "))
	if k.lifetime != 24*time.Hour {
		t.Errorf("got lifetime %v, want 24h", k.lifetime)
	}
}

func FuzzLoad(f *testing.F) {
	for _, definition := range []map[string]string{small, grid} {
		f.Add(definition["kind.yaml"])
	}
	f.Fuzz(func(t *testing.T, text string) {
		definition := maps.Clone(small)
		definition["kind.yaml"] = text
		if k, err := Load(definition); err == nil {
			kindtest.CheckSpec(t, k, &model.NodeImage{ClusterType: string(k.Type())}, []byte(`{"name":"demo"}`))
		}
	})
}

func TestSettings(t *testing.T) {
	k := mustLoad(small)
	for want, settings := range map[string]map[string]string{
		"settings.size must be an integer from 1 to 9":      {"size": "10"},
		"settings.motto may contain only letters":           {"motto": "$(reboot)"},
		"settings.motto may contain only letters, digits a": {"motto": `{{.Secret "admin"}}`},
		`have no setting "moto" (they have: motto, size)`:   {"moto": "x"},
	} {
		w := newGrid(t, k, &model.Cluster{Settings: settings})
		if err := k.Validate(w.View.Cluster, w.View.Image); !errors.Is(err, model.ErrorOf(model.CodeInvalidEntity)) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	w := newGrid(t, k, &model.Cluster{ControlPlane: model.NodeGroup{Count: 3}, Settings: map[string]string{"motto": "a=b"}})
	w.finish()
	file, join := w.step("demo-server-1", stepFiles).Files[0], w.step("demo-server-1", stepJoin).Command
	if !strings.HasPrefix(string(file.Content), "motto a=b\npassword abcdef") || file.Mode != "0600" {
		t.Errorf("got %q with mode %s, want the motto and the password with mode 0600", file.Content, file.Mode)
	}
	if strings.Join(join.Env, " ") != "PLEIAD_SETTING_MOTTO=a=b" || strings.Contains(strings.Join(join.Argv, " "), "a=b") {
		t.Errorf("got %q with %q, want the motto only in the environment", join.Argv, join.Env)
	}
}

func TestEnvironment(t *testing.T) {
	k := mustLoad(edited(edited(small, "kind.yaml", "{admin: password}", "{admin: password, users: signing-key}"), "kind.yaml", "access: {env: {",
		`access: {credential: token, issuer: users, minimumRole: viewer, login: {path: /login, body: "{{json .Token}}", field: id, variable: TOKEN}, env: {NONE: "", CA: "{{.Dir}}/ca.pem", `))
	w := newGrid(t, k, &model.Cluster{})
	user := model.ClusterUser{Caller: model.Caller{Subject: "ada"}, Role: model.RoleViewer}
	if a, err := k.Access(w.View, user); err != nil || a.Name != "ada" || a.SigningKey != "users" || strings.Join(a.Groups, " ") != "pleiad:viewer" {
		t.Errorf("got %+v and %v, want a token for ada as a viewer", a, err)
	}
	got, err := k.Environment(w.View, user, model.ClusterCredential{CA: "the CA", Token: "jwt"})
	checkEqual(t, err, got, model.ClientEnvironment{
		Variables: []model.ClientVariable{{Name: "CA", Value: model.ClientDir + "/ca.pem"}, {Name: "URL", Value: "https://100.64.10.9:443"}},
		Files:     map[string]string{"ca.pem": "the CA"},
		Login:     &model.ClientLogin{URL: "https://100.64.10.9:443/login", Body: `"jwt"`, Field: "id", Variable: "TOKEN"},
	})
}
