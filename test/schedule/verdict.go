package main

import (
	"regexp"
	"strings"
)

// verdict follows the output of a part, to tell a whole run from one that has left something out.
// Both end with the exit code 0.
type verdict struct {
	maySkip *regexp.Regexp

	skipped []string
	// ran and idle count the Go packages that had selected tests, and those that had none.
	ran, idle int
}

var (
	skipLine = regexp.MustCompile(`^\s*--- SKIP: (\S+)`)
	// notRunLine is how a script says that it cannot do its work here.
	notRunLine = regexp.MustCompile(`^(\S+): not run: `)
)

func (v *verdict) read(line string) {
	if m := skipLine.FindStringSubmatch(line); m != nil && (v.maySkip == nil || !v.maySkip.MatchString(m[1])) {
		v.skipped = append(v.skipped, m[1])
	}
	if m := notRunLine.FindStringSubmatch(line); m != nil {
		v.skipped = append(v.skipped, m[1])
	}

	switch {
	case !strings.HasPrefix(line, "ok  \t"):
	case strings.Contains(line, "[no tests to run]"):
		v.idle++
	default:
		v.ran++
	}
}

// gap says what the run has left out, or is empty.
func (v *verdict) gap() string {
	switch {
	case len(v.skipped) > 0:
		return "it skipped " + strings.Join(v.skipped, ", ")
	case v.idle > 0 && v.ran == 0:
		return "it selects no test"
	default:
		return ""
	}
}
