package cli

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/ttytest"
)

func TestJSONIsNoAnswer(t *testing.T) {
	const question, warning = "Are you sure", "Pass --yes"
	c := loggedIn(t, newTestServer(t))

	for line, want := range map[string]string{
		"cluster delete demo --delete-volumes -o json":       question,
		"cluster delete demo --delete-volumes -o yaml":       question,
		"cluster delete demo --delete-volumes -o json --yes": "",
		"-n cluster delete demo --delete-volumes":            warning,
		"cluster delete demo -o json":                        "", // a script of Photon reads the output
		"-n cluster delete demo":                             "",
	} {
		stdout, stderr, code := c.runWith(ttytest.With(t, "n"), strings.Fields(line)...)
		if asked := want == question; code != ExitOK || !strings.Contains(stderr, want) || want == "" && stderr != "" || asked != (stdout == "") {
			t.Errorf("%s: got exit %d, %q and %q, want %q, and a task unless it asks", line, code, stdout, stderr, want)
		}
	}

	if _, stderr, code := c.run("", "cluster", "delete", "demo", "--delete-volumes", "-o", "json"); code != ExitOK || !strings.Contains(stderr, warning) {
		t.Errorf("got exit %d and %q without a terminal, want a warning", code, stderr)
	}
}
