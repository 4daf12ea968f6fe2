package cli

import (
	"testing"

	"github.com/pleiad/pleiad/internal/input"
)

func TestTargetFromTheAddressOfAPage(t *testing.T) {
	if got, err := input.ServerURL("https://a.example:9443/clusters?x=1#y"); got != "https://a.example:9443" {
		t.Errorf("got %q and %v, want the server's address", got, err)
	}
}
