package declared

import (
	"strings"
	"testing"
)

func TestUpgradeGoesToTheNextSeriesOnly(t *testing.T) {
	rules := versionsSpec{Upgrade: partPatch, Series: []string{"v7.0", "v8.0", "v8.2"}}

	for change, want := range map[string]string{
		"v7.0.1 v7.0.9": "",
		"v7.0.9 v8.0.1": "",
		"v8.0.1 v8.2.0": "",
		"v7.0.9 v8.2.0": "v7.0.x",
		"v8.0.1 v7.0.9": "v8.0.x",
		"v8.2.0 v9.0.0": "v8.2.x",
		"v6.0.0 v7.0.0": "v6.0.x",
		"v8.2.0 custom": "v8.2.x",
	} {
		from, to, _ := strings.Cut(change, " ")
		if got := requiredSeries(release{from, rules}, release{to, rules}); got != want {
			t.Errorf("from %s to %s: got the required series %q, want %q", from, to, got, want)
		}
	}
}
