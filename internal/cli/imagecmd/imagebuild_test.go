package imagecmd

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/nodeimage"
)

// TestBuildLog checks the log of a long build: one line every 30 seconds, however
// many events there are.
func TestBuildLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		l := newBuildLog(&out)
		l.show(nodeimage.Event{Step: "base", State: nodeimage.Started, Detail: "Debian"})
		l.show(nodeimage.Event{Step: "component etcd", State: nodeimage.Started, Detail: "v3.7.3"})
		<-time.After(time.Second / 2) // events and log lines must not coincide
		for i := range 65 {
			l.show(nodeimage.Event{Step: "component etcd", State: nodeimage.Progress, Detail: fmt.Sprintf("compiled %d of 65 packages", i)})
			<-time.After(time.Second) // on the fake clock
		}
		l.show(nodeimage.Event{Step: "base", State: nodeimage.Done, Elapsed: 65 * time.Second, Size: 1 << 20})
		<-time.After(buildLogInterval + time.Second)
		l.stop()
		<-time.After(time.Hour)
		want := `  base started: Debian
  component etcd started: v3.7.3
  base: Debian (30.0s); component etcd: compiled 29 of 65 packages (30.0s)
  base: Debian (1m00s); component etcd: compiled 59 of 65 packages (1m00s)
  base done in 1m05s, 1.0 MiB
  component etcd: compiled 64 of 65 packages (1m36s)
`
		if got := out.String(); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}

func TestCompleteKindOrFolder(t *testing.T) {
	for typed, want := range map[string]string{"ku": "kubernetes", "SW": "SWARM", "./": ""} {
		names, directive := completeKindOrFolder(nil, nil, typed)
		dirs := directive == cobra.ShellCompDirectiveFilterDirs
		if got := strings.Join(names, " "); got != want || dirs != (want == "") {
			t.Errorf("%q: got %q and directories %v, want %q or else directories", typed, got, dirs, want)
		}
	}
}

func TestAgentsVersionHasNoCommit(t *testing.T) {
	for _, version := range []string{"v1.2.3", "v1.2.3+0123456789ab", "v1.2.3+0123456789ab.dirty"} {
		if got := releaseOf(version); got != "v1.2.3" {
			t.Errorf("%s: got %s, want v1.2.3", version, got)
		}
	}
}
