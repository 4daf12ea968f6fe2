package buckets

import (
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func TestOutdated(t *testing.T) {
	var names []string
	for hours := range 24 * 20 {
		names = append(names, time.Date(2027, 1, 31, 23-hours, 0, 0, 0, time.UTC).Format(nameLayout))
	}
	old := outdated(names)
	kept := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(old, name) })
	if len(kept) != 25 || !slices.Equal(kept[:12], names[:12]) || kept[24] != "2027-01-18T230000.000Z" {
		t.Errorf("got %q, want the newest 12, and the last of 13 earlier days", kept)
	}
}

func TestNextSave(t *testing.T) {
	const last = 1e6
	for _, tt := range []struct {
		backup model.ClusterBackup
		want   time.Duration
	}{
		{model.ClusterBackup{State: model.StateReady, ReceivedTime: last / 2}, time.Hour},
		{model.ClusterBackup{State: model.StateCreating, ReceivedTime: last + 1}, time.Hour},
		{model.ClusterBackup{State: model.StateReady, ReceivedTime: last + 1, Scheduled: true}, 5 * time.Minute},
		{model.ClusterBackup{State: model.StateReady, ReceivedTime: last - 1}, 10 * time.Second},
	} {
		if got := nextSave(last, []*model.ClusterBackup{&tt.backup}).Sub(time.UnixMilli(last)); got != tt.want {
			t.Errorf("%+v: got %s, want %s", tt.backup, got, tt.want)
		}
	}
}
