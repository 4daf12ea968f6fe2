package backups

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// named returns a backup of the cluster with the name's first letter. A "!" makes it a manual one.
func named(name string, size int64) *model.ClusterBackup {
	return &model.ClusterBackup{Meta: model.Meta{ID: name}, ClusterID: name[:1], Size: size, Scheduled: !strings.Contains(name, "!"), State: model.StateReady}
}

func TestMakeRoom(t *testing.T) {
	const limit, each = 50, 10
	for name, tt := range map[string]struct {
		stored   string
		incoming *model.ClusterBackup
		want     string
	}{
		"there is room":                   {"a1 a2 a3 a4", named("a9", 10), ""},
		"the oldest go":                   {"a3 a1 a2 a4 a5", named("a9", 15), "a1 a2"},
		"the largest cluster gives way":   {"a1 a2 b3 b4 b5", named("c9", 10), "b3"},
		"a cluster makes its own room":    {"a1 a2 a3 b4 b5", named("b9", 11), "b4 a1"},
		"the new one replaces the last":   {"a1 b2", named("a9", 40), "a1"},
		"other clusters keep their last":  {"a1 b2", named("a9", 41), "refused"},
		"manual backups stay":             {"a1! a2! a3", named("a9", 31), "refused"},
		"a manual backup gets room":       {"a1 a2 a3 a4 a5", named("a9!", 10), "a1"},
		"a manual backup keeps the last":  {"a1 b2 c3 d4 e5", named("a9!", 10), "refused"},
		"manual backups get half at most": {"a1! a2!", named("a9!", 6), "refused"},
	} {
		var stored []*model.ClusterBackup
		for id := range strings.FieldsSeq(tt.stored) {
			stored = append(stored, named(id, each))
		}
		var got []string
		dropped, err := makeRoom(tt.incoming, stored, limit)
		if err != nil {
			got = append(got, "refused")
		}
		for _, b := range dropped {
			got = append(got, b.ID)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
