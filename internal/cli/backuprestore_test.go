package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

func TestTimeChoosesTheBackup(t *testing.T) {
	backup := func(log string, from, until int64) types.ClusterBackup {
		return types.ClusterBackup{State: types.StateReady, LogID: log, ReceivedTime: from, RecoverableUntil: until}
	}
	all := []types.ClusterBackup{backup("a", 10, 0), backup("a", 20, 30), backup("a", 30, 35), backup("b", 40, 55), {State: types.StateCreating, ReceivedTime: 50}}
	if got, want := periodsOf(all), []period{{From: 20, Until: 35}, {From: 40, Until: 55}}; !slices.Equal(got, want) {
		t.Errorf("got the periods %v, want %v", got, want)
	}
	for target, want := range map[model.RestoreTarget]int64{{Time: 29}: 20, {Time: 30}: 30, {Time: 52}: 40, {Latest: true}: 40} {
		if got, err := chooseBackup(all, target); err != nil || got.ReceivedTime != want {
			t.Errorf("%s: got %+v, %v, want the backup of %d", target, got, err, want)
		}
	}
	if got, err := chooseBackup(all, model.RestoreTarget{Time: 9}); err == nil {
		t.Errorf("got %+v for a time before all backups, want an error", got)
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
