package e2e

import (
	"strings"
	"testing"
	"time"
)

// runTrial runs a trial node on a host. The node must write to a disk, and the server must reach it.
func runTrial(t *testing.T, b *box, host string, flags ...string) {
	t.Helper()
	report := b.run(t, 10*time.Minute, append([]string{"--yes", "host", "check", host, "--trial"}, flags...)...)
	for _, want := range []string{"written to a new disk", "the server has reached the node", "nothing left of the trial"} {
		wantIn(t, report, want)
	}
}

// testTrial looks only for the trial's remains, because other scenarios may use the host.
func testTrial(t *testing.T, b *box, host string) {
	runTrial(t, b, host)

	if left := b.run(t, time.Minute, "host", "list-vms", host) + b.run(t, time.Minute, "orphan", "list"); strings.Contains(left, "trial-") {
		t.Errorf("got\n%s\nwant nothing of the trial", left)
	}
}
