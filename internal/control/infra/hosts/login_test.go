package hosts

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestLoginKeepsFirstIdentity(t *testing.T) {
	for _, facts := range []model.HostFacts{{Identity: "first"}, {Identity: "second", FirstIdentity: "first"}} {
		if got := new(Sessions).newLogin(&model.Host{Facts: facts}, "").Identity; got != "first" {
			t.Errorf("got the identity %q for %+v, want first", got, facts)
		}
	}
}
