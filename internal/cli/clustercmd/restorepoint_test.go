package clustercmd

import (
	"slices"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

func TestPeriodsFollowTheLogs(t *testing.T) {
	backup := func(log string, from, until int64) types.ClusterBackup {
		return types.ClusterBackup{State: types.StateReady, LogID: log, ReceivedTime: from, RecoverableUntil: until}
	}
	all := []types.ClusterBackup{
		backup("a", 10, 0), backup("a", 20, 30), backup("a", 30, 35), backup("b", 40, 55), backup("b", 60, 60),
		{State: types.StateCreating, ReceivedTime: 70},
	}
	want := []Period{{From: 20, Until: 35}, {From: 40, Until: 55}, {From: 60, Until: 60}}
	if got := PeriodsOf(all); !slices.Equal(got, want) {
		t.Errorf("got the periods %v, want %v", got, want)
	}
}
