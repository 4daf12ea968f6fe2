package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestSpareTakesOneName(t *testing.T) {
	inWorld(t, func(w *world) {
		checkName := func(want string) {
			t.Helper()
			if got := string(must(os.ReadFile(filepath.Join(w.root, "/etc/hostname")))(t)); got != want+"\n" {
				t.Errorf("got the host name %q, want %s", got, want)
			}
		}
		stop := w.start()
		spare := w.plan(command("boot", "true"))
		w.ctl.give(spare)
		w.ctl.await(allDone(spare))
		checkName("n1")

		named := w.plan(command("join", "join"))
		named.Hostname = "demo-worker-0"
		w.ctl.give(named)
		w.ctl.await(allDone(named))
		checkName("demo-worker-0")

		other := w.plan(command("join", "join-another"))
		other.Hostname = "other-worker-0"
		for _, p := range []plan.Plan{other, spare} {
			before := w.ctl.await(allDone(named)).Agent
			stop()
			w.ctl.give(p)
			stop = w.start()
			w.ctl.await(func(r plan.Report) bool {
				return r.Agent != before && strings.Contains(r.Refused, "already demo-worker-0")
			})
		}
		checkName("demo-worker-0")
		if got := w.programs.count("join-another"); got != 0 {
			t.Errorf("the node has run the plan of a second cluster %d times", got)
		}
	})
}
