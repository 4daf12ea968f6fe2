package kinds

import (
	"fmt"
	"strings"
	"testing"
)

func TestOffers(t *testing.T) {
	got := fmt.Sprint(Offers())
	for _, want := range []string{"PostgreSQL [sudo pleiad image build postgresql --file postgresql.tar", "build mesos --source mesos=FILE --file", "Debian does not have it"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
}
