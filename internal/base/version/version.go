// Package version says which release and commit a program was built from.
package version

import (
	"regexp"
	"runtime/debug"
	"strings"
)

// Number is the release that this source belongs to. Builds and packages take it from here.
const Number = "v0.7.0"

// revision is what hack/revision prints. The linker sets it, because Go records no commit in a
// linked worktree of Git.
var revision string

// Commit returns the commit of this build, or "" if the build has not recorded one. Go records
// none for "go install" of a tag, and for a source tree without Git.
func Commit() string {
	commit, _ := current()
	return commit
}

// String returns the release and the commit in one word: v0.5.0+f0e5c9a384a8. It ends with
// ".dirty" if the source had uncommitted changes.
func String() string { return format(current()) }

func current() (commit string, modified bool) {
	if revision != "" {
		return strings.CutSuffix(revision, "-dirty")
	}
	return origin(debug.ReadBuildInfo())
}

func format(commit string, modified bool) string {
	if commit == "" {
		return Number
	}
	text := Number + "+" + commit[:min(12, len(commit))]
	if modified {
		text += ".dirty"
	}
	return text
}

var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

func origin(info *debug.BuildInfo, ok bool) (commit string, modified bool) {
	if !ok {
		return "", false
	}
	// "go install" has no checkout, but the module's pseudo-version ends with the commit.
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		commit = m[1]
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			commit = s.Value
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	return commit, modified
}
