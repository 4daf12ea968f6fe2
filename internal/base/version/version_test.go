package version

import (
	"runtime/debug"
	"testing"

	"golang.org/x/mod/semver"
)

func TestEveryKindOfBuildHasAVersion(t *testing.T) {
	checkout := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"}, {Key: "vcs.modified", Value: modified}}
	}
	for _, c := range []struct {
		build, module string
		settings      []debug.BuildSetting
		want          string
	}{
		{"checkout", "v0.0.0-20261225225922-0123456789ab", checkout("false"), Number + "+0123456789ab"},
		{"changed checkout", "(devel)", checkout("true"), Number + "+0123456789ab.dirty"},
		{"go install of a commit", "v0.0.0-20261225225922-f0e5c9a384a8", nil, Number + "+f0e5c9a384a8"},
		{"go install of a tag", Number, nil, Number},
		{"source without Git", "(devel)", nil, Number},
	} {
		got := format(origin(&debug.BuildInfo{Main: debug.Module{Version: c.module}, Settings: c.settings}, true))
		if got != c.want || !semver.IsValid(got) {
			t.Errorf("%s: got %s, want the semantic version %s", c.build, got, c.want)
		}
	}
}

func TestRevisionFromTheLinker(t *testing.T) {
	revision = "0123456789abcdef0123456789abcdef01234567-dirty"
	defer func() { revision = "" }()
	if got, want := String(), Number+"+0123456789ab.dirty"; got != want || len(Commit()) != 40 {
		t.Errorf("got %s and the commit %s, want %s and 40 digits", got, Commit(), want)
	}
}
