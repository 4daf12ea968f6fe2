package clustercmd

import (
	"strings"
	"testing"
)

func TestEnvHint(t *testing.T) {
	got := envHint("eval it", "batch status", 1_800_000_000_000)
	for _, want := range []string{"  eval it\n", "  batch status\n", "expires at 2027-01-15 08:00:00 UTC"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}
