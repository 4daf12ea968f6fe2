package preconditions

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/option"
)

func TestEachOptionChangesTheVersion(t *testing.T) {
	for _, o := range option.All {
		var cl model.Cluster
		before := VersionOf(&cl)

		if o.IsNumber() {
			o.Set(&cl, 1)
		} else {
			o.Set(&cl, "a")
		}
		if VersionOf(&cl) == before {
			t.Errorf("%s does not change the version", o.Name)
		}
	}
}
