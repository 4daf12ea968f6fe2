package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

func TestPeriodsFollowTheLogs(t *testing.T) {
	backup := func(log string, from, until int64) types.ClusterBackup {
		return types.ClusterBackup{State: types.StateReady, LogID: log, ReceivedTime: from, RecoverableUntil: until}
	}
	all := []types.ClusterBackup{
		backup("a", 10, 0), backup("a", 20, 30), backup("a", 30, 35), backup("b", 40, 55), backup("b", 60, 60),
		{State: types.StateCreating, ReceivedTime: 70},
	}
	want := []period{{From: 20, Until: 35}, {From: 40, Until: 55}, {From: 60, Until: 60}}
	if got := periodsOf(all); !slices.Equal(got, want) {
		t.Errorf("got the periods %v, want %v", got, want)
	}
}

func TestCopyOmitsWhatEmptyFlagsTurnOff(t *testing.T) {
	server := newTestServer(t)
	loggedIn(t, server).mustRun("", "-n", "cluster", "create", "-n", "copy", "-k", "KUBERNETES", "--from-backup", goneID,
		"--upgrade-window", "", "--deletion-protection=false", "--search-domains", "", "--etcd", "0")

	got := lastRequest[model.ClusterCreateSpec](t, server.requests).Omit
	if want := []string{"searchDomains", "upgradeWindow", "deletionProtection", "etcdCount"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRestoreSaysWhatIsWrong(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for args, want := range map[string]string{
		"demo --time soon":       `Error: --time: "soon" is not a time`,
		"demo --time 2099-01-01": "Error: --time: 2099-01-01T00:00:00Z is in the future\nNext: a time without a zone",
		"demo --time latest":     "cluster demo has no backup",
		"demo":                   "cluster demo has no backup",
		"other":                  `there is no cluster backup "other"`,
	} {
		_, stderr, code := c.run("", strings.Fields("cluster backup restore -t acme -p web "+args)...)
		if code == ExitOK || !strings.Contains(stderr, want) {
			t.Errorf("%s: got exit %d and %q, want %q", args, code, stderr, want)
		}
	}
}
