package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

func TestTrialNode(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := in.here(t)

	_, report, code := c.run("", in.setupLine("--cluster", "", "--trial", "--host-name", "rack1")...)
	if code != 0 {
		t.Fatalf("got exit %d from the setup\n%s", code, report)
	}
	wantAll(t, report, "trial: disk", "trial: deletion")

	wantAll(t, c.mustFail("", "host", "check", "rack1", "--flavor", "big"), "need --trial")
	wantAll(t, c.mustFail("", "host", "check", "--address", "plain", "--trial"), "registered host")
	wantAll(t, c.mustFail("", "host", "check", "rack1", "--trial", "--flavor", "big"), "big")

	in.nodesFail.Store(true)
	stdout, _, code := c.run("", "host", "check", "rack1", "--trial", "-o", "json")
	var failed types.HostReport
	if err := json.Unmarshal([]byte(stdout), &failed); err != nil || code != ExitError {
		t.Fatalf("got exit %d, %v and\n%s\nwant a report with an error", code, err, stdout)
	}

	var got []string
	for _, f := range failed.Findings {
		if step, isOfTrial := strings.CutPrefix(f.Check, "trial: "); isOfTrial {
			got = append(got, step+" "+string(f.Severity))
		}
	}
	if want := "image OK, start OK, report ERROR, deletion OK"; strings.Join(got, ", ") != want || !strings.Contains(stdout, "the disk is full") {
		t.Errorf("got\n%s\nwant %s, with the node's words", stdout, want)
	}
}

func TestTrialAsksAboutItsCost(t *testing.T) {
	t.Parallel()
	in := startInstallation(t, "reboot the machine")
	c := in.here(t)
	c.mustRun("", in.setupLine("--cluster", "", "--host-name", "rack1")...)

	wantAll(t, c.mustFail("", "-n", "host", "check", "rack1", "--trial"), "use --yes to reboot the machine")
	c.mustRun("n\n", "host", "check", "rack1", "--trial")
	if got := c.mustRun("", "-n", "host", "tasks", "rack1"); strings.Contains(got, "TRY_HOST") {
		t.Errorf("got\n%s\nwant no trial without a yes", got)
	}

	wantAll(t, c.mustRun("y\n", "host", "check", "rack1", "--trial"), "trial: deletion")
	wantAll(t, c.mustRun("", "-n", "--yes", "host", "check", "rack1", "--trial"), "trial: deletion")
}
