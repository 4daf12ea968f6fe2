package changelogs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// logged returns a log of the cluster with the id's first letter. Its backups are 10 milliseconds and 10 bytes apart.
func logged(id string, backups int64) span {
	s := span{Log: &Log{ID: id, ClusterID: id[:1], Received: 10 * backups, Until: 10 * backups}}
	for i := range backups {
		s.backups = append(s.backups, &model.ClusterBackup{Meta: model.Meta{ID: fmt.Sprint(i)}, State: model.StateReady, LogOffset: 10 * i, ReceivedTime: 10 * i})
	}
	return s
}

func TestSince(t *testing.T) {
	s := logged("a", 3)
	for horizon, want := range map[int64]int{9: 3, 10: 2, 99: 1} {
		if got := len(s.since(horizon).backups); got != want {
			t.Errorf("since %d: got %d backups, want %d", horizon, got, want)
		}
	}
	s.backups[2].State = model.StateCreating
	if got := len(s.since(99).backups); got != 2 {
		t.Errorf("got %d backups, want the running one and the last complete one", got)
	}
	if s.Closed = true; len(s.since(30).backups) == 0 || len(s.since(31).backups) > 0 {
		t.Error("got another end of a closed log, want it to go once its last mark is before the horizon")
	}
}

func TestWithin(t *testing.T) {
	spans := []span{logged("a2", 3), logged("a1", 2), logged("b3", 2)}
	for room, want := range map[int64][]int{70: {2, 3, 2}, 69: {1, 3, 2}, 40: {0, 2, 2}, 20: {0, 1, 1}, -1: {0, 0, 0}} {
		var got []int
		for _, s := range within(spans, room) {
			got = append(got, len(s.backups))
		}
		if !slices.Equal(got, want) {
			t.Errorf("in %d bytes: got the backups %v, want %v", room, got, want)
		}
	}
}

func TestRecoverable(t *testing.T) {
	s := logged("a", 3)
	s.Until = 15
	if got, want := fmt.Sprint(s.recoverable()), "map[0:10 1:15 2:20]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A year with a backup every five minutes, of which the schedule keeps only the last.
func TestStartsKeepTheWindowAndStayFew(t *testing.T) {
	const every, retention, year = 5 * 60_000, 24 * 60 * 60_000, 365 * 24 * 60 * 60_000
	s, cl := span{Log: &Log{}}, &model.Cluster{}
	for now := int64(0); now < year; now += every {
		newest := &model.ClusterBackup{State: model.StateReady, ReceivedTime: now}
		s.backups = append(s.backups, newest)
		s.backups = slices.Compact(append(s.retained(cl, now).starts(retention/2), newest))

		reach := now - s.backups[0].ReceivedTime
		if reach < min(now, retention) || reach > retention*3/2 || len(s.backups) > 4 {
			t.Fatalf("at %d: got %d backups that reach back %d, want at most 4 that reach back one to one and a half days", now, len(s.backups), reach)
		}
	}
}
