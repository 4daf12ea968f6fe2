// Package version says which release and commit a program was built from.
package version

import (
	"runtime/debug"

	"golang.org/x/mod/module"
)

// Number is the release that this source belongs to. Builds and packages take it from here.
const Number = "v0.5.0"

// Commit returns the commit of this build, or "" if the build has not recorded one. Go records
// none for "go install" of a tag, and for a source tree without Git.
func Commit() string {
	commit, _ := origin(debug.ReadBuildInfo())
	return commit
}

// String returns the release and the commit in one word: v0.5.0+f0e5c9a384a8. It ends with
// ".dirty" if the source had uncommitted changes.
func String() string { return format(origin(debug.ReadBuildInfo())) }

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

func origin(info *debug.BuildInfo, ok bool) (commit string, modified bool) {
	if !ok {
		return "", false
	}
	// "go install" has no checkout, but the module's pseudo-version ends with the commit.
	commit, _ = module.PseudoVersionRev(info.Main.Version)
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
