package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// output runs a program in a directory, without the settings of the make that has started this test.
func output(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "PACKAGES=./...", "RUN=")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// parts returns the arguments that a target gives to hack/timed, without those that start a job.
func parts(t *testing.T, target string) []string {
	t.Helper()
	words := strings.Fields(output(t, root(t), "make", "--dry-run", "--no-print-directory", target))
	if len(words) < 2 || words[0] != "hack/timed" {
		t.Fatalf("make %s: got the command %q, want hack/timed with its parts", target, words)
	}
	return slices.DeleteFunc(words[1:], func(word string) bool { return strings.Contains(word, "&") })
}

func TestBudgetsFitTheLimit(t *testing.T) {
	const limit = 25 * time.Minute
	var sum time.Duration
	for _, part := range parts(t, "test") {
		_, budget, _ := strings.Cut(part, ":")
		seconds, err := strconv.Atoi(budget)
		if err != nil {
			t.Errorf("got the part %s in QUICK_TESTS, want TARGET:SECONDS", part)
		}
		sum += time.Duration(seconds) * time.Second
	}
	if sum > limit {
		t.Errorf("got budgets of %v for make test, want at most %v: move a test into a slow target", sum, limit)
	}
}

var goTestCommand = regexp.MustCompile(`go test .*`)

func TestEveryPackageWithTestsIsInATarget(t *testing.T) {
	makeArgs := []string{"--dry-run", "PART=test", "SCENARIOS=nodes", "MESOS=mesos.deb", "HADOOP=hadoop.tar.gz"}
	for _, part := range parts(t, "test-all") {
		// soak runs a few tests of many packages, which does not count for those.
		if target, _, _ := strings.Cut(part, ":"); target != "soak" {
			makeArgs = append(makeArgs, target)
		}
	}
	listArgs := []string{"list"}
	for _, command := range goTestCommand.FindAllString(output(t, root(t), "make", makeArgs...), -1) {
		for word := range strings.FieldsSeq(command) {
			if strings.HasPrefix(word, "./") || strings.HasPrefix(word, module) {
				listArgs = append(listArgs, word)
			}
		}
	}
	tested := strings.Fields(output(t, root(t), "go", listArgs...))
	for p := range strings.FieldsSeq(output(t, root(t), "go", "list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}", "./...")) {
		if !slices.Contains(tested, p) {
			t.Errorf("no part of make test-all runs the tests of %s: add it to a target in the Makefile", p)
		}
	}
}

// TestCheckChooses changes files in a small repository, and looks at what hack/check would run.
func TestCheckChooses(t *testing.T) {
	script, err := os.ReadFile(filepath.Join(root(t), "hack", "check"))
	if err != nil {
		t.Fatal(err)
	}
	// The real schedule has its own tests.
	const schedule = "#!/bin/sh\n! grep -q ^web/ || echo web-test/all\n"
	for file, want := range map[string]string{
		"README.md":             "targets: manual packages: scenarios:",
		"test/passed.tsv":       "targets: manual packages: scenarios:",
		"low/new.go":            "targets: manual lint unit packages: ./high ./low scenarios:",
		"low/new_test.go":       "targets: manual lint unit packages: ./low scenarios:",
		"low/testdata/case.txt": "targets: manual lint unit packages: ./low scenarios:",
		"low/scripts/embedded":  "targets: manual lint unit packages: ./high ./low scenarios:",
		"web/src/page.tsx":      "targets: manual lint unit web-test/all packages: scenarios:",
		"internal/node/step.sh": "targets: manual lint unit scenario packages: ./test/released scenarios: installation",
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{
				"hack/check": string(script), "hack/schedule": schedule, "go.mod": "module m\n",
				"low/low.go": "package low\n", "low/low_test.go": "package low\n",
				"high/high.go": "package high\nimport _ \"m/low\"\n", "high/high_test.go": "package high\n",
				"other/other.go": "package other\n", "other/other_test.go": "package other\n",
			})
			output(t, dir, "git", "init")
			output(t, dir, "git", "add", ".")
			base := strings.TrimSpace(output(t, dir, "git", "write-tree"))
			writeFiles(t, dir, map[string]string{file: "package low\n"})
			if got := strings.Join(strings.Fields(output(t, dir, "bash", "hack/check", "-n", base)), " "); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

// Go's test cache depends on the PATH of a test that starts programs, so targets share results only if they have the same.
func TestNestedTargetsHaveTheSamePath(t *testing.T) {
	const rules = "outer: ; @echo \"$$PATH\" && $(MAKE) inner\ninner: ; @echo \"$$PATH\""
	paths := output(t, root(t), "make", "--silent", "--eval", rules, "outer")
	if outer, inner, _ := strings.Cut(strings.TrimSpace(paths), "\n"); inner != outer {
		t.Errorf("got the PATH %s in a nested make, want %s", inner, outer)
	}
}
