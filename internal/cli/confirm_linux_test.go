package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// terminalWith returns a terminal at which a line has been typed.
func terminalWith(t *testing.T, line string) *os.File {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { keyboard.Close() })

	number, err := unix.IoctlGetUint32(int(keyboard.Fd()), unix.TIOCGPTN)
	if err := errors.Join(err, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() })

	if _, err := fmt.Fprintln(keyboard, line); err != nil {
		t.Fatal(err)
	}
	return terminal
}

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
		stdout, stderr, code := c.runWith(terminalWith(t, "n"), strings.Fields(line)...)
		if asked := want == question; code != ExitOK || !strings.Contains(stderr, want) || want == "" && stderr != "" || asked != (stdout == "") {
			t.Errorf("%s: got exit %d, %q and %q, want %q, and a task unless it asks", line, code, stdout, stderr, want)
		}
	}

	if _, stderr, code := c.run("", "cluster", "delete", "demo", "--delete-volumes", "-o", "json"); code != ExitOK || !strings.Contains(stderr, warning) {
		t.Errorf("got exit %d and %q without a terminal, want a warning", code, stderr)
	}
}

func TestJSONForAPersonAsksBeforeAnyDeletion(t *testing.T) {
	terminal := terminalWith(t, "n")
	p := &prompter{in: terminal, out: terminal, stdout: terminal, structured: true}
	if err := p.confirmDeletion("delete disk data"); !errors.Is(err, errCancelled) {
		t.Errorf("got %v, want the answer no", err)
	}
}
