package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestWithoutTerminal checks that no question is asked if standard input is a file,
// and that answers in the file count.
func TestWithoutTerminal(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for _, test := range []struct {
		line, stdin string
		code        int
		stderr      string
	}{
		{"cluster create -n ready", "", ExitOK, ""},
		{"cluster resize demo 4", "", ExitOK, ""},
		{"vm stop demo-worker-0", "", ExitOK, ""},
		{"tenant create", "", ExitUsage, "--name is required"},
		{"tenant create", "initech\n", ExitOK, ""},
		{"cluster delete demo", "", ExitUsage, "use --yes to delete cluster demo"},
		{"cluster delete demo --yes", "", ExitOK, ""},
		{"-n cluster delete demo", "", ExitOK, ""},
		{"cluster delete demo", "y\n", ExitOK, ""},
		{"cluster delete demo", "n\n", ExitOK, "Cancelled"},
	} {
		stdin, err := os.Open(writeFile(t, filepath.Join(c.home, "stdin"), test.stdin))
		if err != nil {
			t.Fatal(err)
		}
		_, stderr, code := c.runWith(stdin, strings.Fields(test.line)...)
		stdin.Close()
		if code != test.code || !strings.Contains(stderr, test.stderr) || strings.Contains(stderr, "[y/n]") || strings.Contains(stderr, "(default") {
			t.Errorf("%s < %q: got exit %d and %q, want exit %d and %q without a question", test.line, test.stdin, code, stderr, test.code, test.stderr)
		}
	}
}
