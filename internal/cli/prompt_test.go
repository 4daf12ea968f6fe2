package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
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

// TestSilentPipe checks that the CLI does not wait forever for an answer from a pipe.
func TestSilentPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	p := &prompter{in: r, out: io.Discard, answerTimeout: time.Millisecond}
	for range 2 {
		if answer, err := p.readLine("Name: "); !errors.Is(err, errNoAnswer) {
			t.Errorf("got answer %q and error %v, want no answer", answer, err)
		}
	}
}

// A piped secret may be empty, and is not subject to the timeout for answers.
func TestPipedSecret(t *testing.T) {
	for _, want := range []string{"hunter2", ""} {
		stdin, err := os.Open(writeFile(t, filepath.Join(t.TempDir(), "stdin"), want+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		defer stdin.Close()
		p := &prompter{in: stdin, out: io.Discard, interactive: true, answerTimeout: 0}
		if got, err := p.readSecret("", "password-file", "Password"); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
