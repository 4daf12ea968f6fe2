package cli

import (
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/model"
)

// withCredential returns a console whose server issues a credential for the cluster "jobs".
func withCredential(t *testing.T, credential model.ClusterCredential) *console {
	t.Helper()
	server := newTestServer(t)
	server.clusters.put(batchCluster)
	server.kinds.change(func(f *fakeKinds) { f.credential = &credential })
	return loggedIn(t, server)
}

func TestEnvSetsUpAShell(t *testing.T) {
	const awkward = `it's "$(false)"`
	c := withCredential(t, model.ClusterCredential{CA: "ca", Certificate: "cert", Key: "key", ExpiresTime: 42, Environment: &model.ClientEnvironment{
		Variables: []model.ClientVariable{{Name: "BATCH_CONF", Value: model.ClientDir + "/batch.conf"}, {Name: "BATCH_NAME", Value: awkward}},
		Files:     map[string]string{"batch.conf": "key=" + model.ClientDir + "/key.pem"},
	}})
	dir := filepath.Join(c.home, "my files")
	script := c.mustRun("", "cluster", "env", "jobs", "--dir", dir, "--shell", "sh") + `cat "$BATCH_CONF"; printf '\n%s' "$BATCH_NAME"`
	got, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
	if want := "key=" + dir + "/key.pem\n" + awkward; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}

	var shown clustercmd.ShownEnv
	if err := json.Unmarshal([]byte(c.mustRun("", "-o", "json", "cluster", "env", "jobs")), &shown); err != nil {
		t.Fatal(err)
	}
	if len(shown.Files) != 4 || shown.ExpiresTime != 42 || shown.Variables["BATCH_CONF"] != shown.Directory+"/batch.conf" {
		t.Errorf("got %+v, want four files, the expiry and the path of batch.conf", shown)
	}
	for _, name := range shown.Files {
		if info, err := os.Stat(filepath.Join(shown.Directory, name)); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: got %v, %v; want mode 0600", name, info, err)
		}
	}
	c.mustRun("", "target", "logout")
	if _, err := os.Stat(shown.Directory); err == nil {
		t.Errorf("got %s after the logout, want it removed", shown.Directory)
	}
}

func TestEnvGivesKubectlAKubeconfigThatRenewsItself(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	var shown clustercmd.ShownEnv
	if err := json.Unmarshal([]byte(c.mustRun("", "-o", "json", "cluster", "env", "demo")), &shown); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(shown.Variables["KUBECONFIG"])
	if want := c.mustRun("", "cluster", "kubeconfig", "demo"); err != nil || string(got) != want || shown.ExpiresTime != 0 {
		t.Errorf("got %+v with\n%s, %v; want no expiry, and\n%s", shown, got, err, want)
	}
}

func TestEnvRefusesSettingsThatReachBeyondTheClient(t *testing.T) {
	for culprit, env := range map[string]model.ClientEnvironment{
		"../outside": {Files: map[string]string{"../outside": "x"}},
		"LD_PRELOAD": {Variables: []model.ClientVariable{{Name: "LD_PRELOAD", Value: "x"}}},
		"BASH_ENV":   {Login: &model.ClientLogin{Variable: "BASH_ENV"}},
	} {
		c := withCredential(t, model.ClusterCredential{Environment: &env})
		dir := filepath.Join(c.home, "files")
		stdout, stderr, code := c.run("", "cluster", "env", "jobs", "--dir", dir)
		if _, err := os.Stat(dir); code != ExitError || stdout != "" || !strings.Contains(stderr, culprit) || err == nil {
			t.Errorf("%s: got exit %d, %q and %q; want an error that names it, and no files", culprit, code, stdout, stderr)
		}
	}
}

func TestEnvLogsInToTheCluster(t *testing.T) {
	const token = "signed-by-pleiad"
	routes := http.NewServeMux()
	routes.HandleFunc("POST /login", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = io.WriteString(w, `{"Secret": "for-`+string(body)+`", "Number": 1}`)
	})
	routes.HandleFunc("POST /refuse", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, token+" has expired", http.StatusForbidden)
	})
	routes.Handle("POST /moved", http.RedirectHandler("/login", http.StatusTemporaryRedirect))
	cluster := httptest.NewUnstartedServer(routes)
	cluster.Config.ErrorLog = log.New(io.Discard, "", 0) // one handshake must fail
	cluster.StartTLS()
	defer cluster.Close()
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cluster.Certificate().Raw}))
	otherCA, err := os.ReadFile("testdata/company.pem")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ url, ca, field, want string }{
		{cluster.URL + "/login", ca, "Secret", "export BATCH_TOKEN=for-" + token + "\n"},
		{cluster.URL + "/login", ca, "Number", `no text in the field "Number"`},
		{cluster.URL + "/login", string(otherCA), "Secret", "unknown authority"},
		{cluster.URL + "/refuse", ca, "Secret", "403 Forbidden: [token] has expired"},
		{cluster.URL + "/moved", ca, "Secret", "307 Temporary Redirect"},
		{strings.Replace(cluster.URL, "https", "http", 1) + "/login", ca, "Secret", "does not use HTTPS"},
	} {
		c := withCredential(t, model.ClusterCredential{CA: test.ca, Token: token, Environment: &model.ClientEnvironment{
			Login: &model.ClientLogin{URL: test.url, Body: token, Field: test.field, Variable: "BATCH_TOKEN"},
		}})
		if stdout, stderr, _ := c.run("", "cluster", "env", "jobs", "--shell", "sh"); !strings.Contains(stdout+stderr, test.want) {
			t.Errorf("%s: got %q and %q, want %q", test.url, stdout, stderr, test.want)
		}
	}
}

func TestDockerEnvRefusesOtherTypes(t *testing.T) {
	c := withCredential(t, model.ClusterCredential{Environment: &model.ClientEnvironment{}})
	if _, stderr, code := c.run("", "cluster", "docker-env", "jobs"); code != ExitUsage || !strings.Contains(stderr, "pleiad cluster env jobs") {
		t.Errorf("got exit %d and %q, want a usage error that names \"cluster env\"", code, stderr)
	}
}
