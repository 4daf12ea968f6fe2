package house

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestLintFilterExemptsOnlyOldFiles(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"new": "a/new.go\n"})
	for finding, counts := range map[string]bool{
		"a/new.go:3:9: Error return value of `os.Remove` is not checked (errcheck)":     true,
		"a/old.go:3:9: Error return value of `os.Remove` is not checked (errcheck)":     false,
		"a/new.go:4:2: QF1003: could use tagged switch on n (staticcheck)":              true,
		"a/old.go:4:2: QF1003: could use tagged switch on n (staticcheck)":              false,
		"a/old.go:5:2: SA4006: this value of err is never used (staticcheck)":           true,
		"a/old.go:6:2: printf: fmt.Printf format %d has arg s of wrong type (govet)":    true,
		"a/old.go:7:6: func spare is unused (unused)":                                   true,
		"a/old.go:1: : # m/a\na/old.go:8:2: undefined: missing (typecheck)":             true,
		"a/old.go:9:2: a linter that the filter does not know reports this (newlinter)": true,
	} {
		cmd := exec.CommandContext(t.Context(), filepath.Join(root(t), "hack", "lint-filter"), filepath.Join(dir, "new"))
		cmd.Stdin = strings.NewReader(finding + "\n")
		out, err := cmd.CombinedOutput()
		want := ""
		if counts {
			want = finding + "\n"
		}
		if string(out) != want || (err != nil) != counts {
			t.Errorf("%s: got %q and the error %v, want %q and a failure: %t", finding, out, err, want, counts)
		}
	}
}
