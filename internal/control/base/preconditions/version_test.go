package preconditions

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
)

func TestEachOptionChangesTheVersion(t *testing.T) {
	for _, o := range option.All {
		var cl model.Cluster
		before := VersionOf(&cl)

		o.Set(&cl, map[string]any{"integer": 1, "string": "a", "boolean": true}[o.Type])
		if VersionOf(&cl) == before {
			t.Errorf("%s does not change the version", o.Name)
		}
	}
}

// A client may have read the version before the server was upgraded.
func TestOptionsOfEarlierReleasesKeepTheVersion(t *testing.T) {
	cl := model.Cluster{ClusterOptions: model.ClusterOptions{DataDiskLimitGB: 50, UpgradeWindow: "02:00-06:00"}}
	if got, want := VersionOf(&cl), "10afa32b203efb4327a3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
