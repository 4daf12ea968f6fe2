package house

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// In timedMakefile, "reader" ends only if another target writes to its pipe at the same time.
const timedMakefile = `
pipe: ; @mkfifo fifo
writer: pipe ; @echo greeting >fifo; echo written
reader: pipe ; @cat fifo
broken: ; @echo its reason; exit 1
slow: ; @sleep 1
tests: ; @printf -- '--- FAIL: TestA (1s)\n    --- FAIL: TestA/x (1s)\n--- FAIL: TestB (1s)\nFAIL\tm/p\t1s\nFAIL\tm/q [build failed]\n'; exit 1
verbose: ; @printf -- '=== RUN   TestA\n    cause\n=== RUN   TestB\n    noise\n--- FAIL: TestA (1s)\n--- PASS: TestB (1s)\n'; exit 1
scenarios: ; @printf -- '--- FAIL: TestScenarios (1s)\n    --- FAIL: TestScenarios/vms (1s)\n        --- FAIL: TestScenarios/vms/x (1s)\nFAIL\tm/e2e\t1s\n'; exit 1
`

// TestTimed checks the script behind `make test`, which must not lose the failure of any target.
func TestTimed(t *testing.T) {
	script, err := os.ReadFile(filepath.Join(root(t), "hack", "timed"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		targets, want string
		passes        bool
	}{
		"a job runs in the background":     {"pipe writer& reader writer", `greeting\n.*written\n.*total`, true},
		"the run goes on after a failure":  {"broken pipe", `its reason\n.*broken +\w+ +FAILED\n +pipe +\w+\n.*failed:\n  make broken\n$`, false},
		"a job fails":                      {"broken& pipe broken", `its reason\n.*broken +\w+ +FAILED\n +total`, false},
		"a failure leaves the job running": {"pipe writer& broken reader", `written\n.*broken +\w+ +FAILED\n.*writer +\w+\n`, false},
		"a job that nobody awaits fails":   {"broken& pipe", `its reason\n.*broken +\w+ +FAILED\n +total`, false},
		"a job fails before the next runs": {"pipe broken& writer& reader", `its reason\n.*written\n.*broken +\w+ +FAILED`, false},
		"a part is over its budget":        {"slow:0 pipe:3600", `slow +\w+ +over its budget of 0m00s\n +pipe +\w+\n`, true},
		"the cause stands at the end":      {"verbose pipe", `The end of TestA:\n    cause\n\nTime taken`, false},
		"each failure has a command":       {"tests scenarios", `failed:\n  make tests PACKAGES=m/p RUN='TestA\|TestB'\n  make tests PACKAGES=m/q\n  make scenario NAME=vms\n$`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.Mkdir(filepath.Join(dir, "hack"), 0o700); err != nil {
				t.Fatal(err)
			}
			for file, content := range map[string][]byte{"hack/timed": script, "Makefile": []byte(timedMakefile)} {
				if err := os.WriteFile(filepath.Join(dir, file), content, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(dir, "hack", "timed")}, strings.Fields(c.targets)...)...)
			cmd.Env = append(os.Environ(), "MAKEFLAGS=")
			cmd.WaitDelay = time.Second
			out, err := cmd.CombinedOutput()
			if ctx.Err() != nil || (err == nil) != c.passes || !regexp.MustCompile("(?s)"+c.want).Match(out) {
				t.Errorf("got error %v and\n%s\nwant success=%t and %q", err, out, c.passes, c.want)
			}
		})
	}
}
