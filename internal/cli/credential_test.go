package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestCredentialPlugin(t *testing.T) {
	server, other := newTestServer(t), newTestServer(t)
	c := loggedIn(t, server)
	var kubeconfig struct {
		Users [1]struct {
			User struct{ Exec struct{ Args []string } }
		}
	}
	text := c.mustRun("", "cluster", "kubeconfig", "demo")
	if err := yaml.Unmarshal([]byte(text), &kubeconfig); err != nil || strings.Contains(text, "token-") || !strings.Contains(text, c.configPath()) {
		t.Fatalf("got %s, %v; want a kubeconfig that names the context file and has no token", text, err)
	}
	plugin := kubeconfig.Users[0].User.Exec.Args
	cache := filepath.Join(filepath.Dir(c.configPath()), "cluster-credentials", plugin[len(plugin)-1]+".json")
	last := c.mustRun("", plugin...)
	check := func(when string, wantNew bool) {
		t.Helper()
		got := c.mustRun("", plugin...)
		if !strings.Contains(got, `"token":"token-`) || (got != last) != wantNew {
			t.Errorf("%s: got %s after %s, want a new token: %t", when, got, last, wantNew)
		}
		last = got
	}
	check("on the second run", false)
	content, err := os.ReadFile(cache)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, cache, regexp.MustCompile(`Timestamp":"[^"]*`).ReplaceAllString(string(content), `Timestamp":"2001-01-01T00:00:00Z`))
	if check("after the expiry", true); strings.Contains(last, "2001-") {
		t.Errorf("got %s, want a token that has not expired", last)
	}
	writeFile(t, cache, "{")
	check("with a damaged cache", true)
	check("after the renewal", false)
	c.mustRun("", "cluster", "kubeconfig", "demo")
	check("with a new kubeconfig", true)

	refused := func(want string) {
		t.Helper()
		if stdout, stderr, code := c.run("", plugin...); code != ExitError || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("got exit %d, %q and %q; want an error with %q", code, stdout, stderr, want)
		}
	}
	c.env["PLEIAD_TOKEN"] = "of-another-user"
	refused("AuthToken")
	delete(c.env, "PLEIAD_TOKEN")
	c.mustRun("", "target", "logout")
	if _, err := os.Stat(cache); err == nil {
		t.Error("the cache still exists after the logout")
	}
	refused("MissingAuthToken")
	c.mustRun("", "target", "set", other.url, "--fingerprint", other.fingerprint)
	refused("this kubeconfig is for " + server.url)
}
