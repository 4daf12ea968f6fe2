package openstack

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestPairsHaveExactlyTheFloatingAddresses(t *testing.T) {
	between := func(first, last int) (addresses []string) {
		for i := first; i <= last; i++ {
			addresses = append(addresses, fmt.Sprint("10.0.0.", i))
		}
		return addresses
	}

	for _, c := range []struct{ floating, want []string }{
		{between(100, 109), between(100, 109)},
		{between(100, 110), []string{"10.0.0.100/30", "10.0.0.104/30", "10.0.0.108/31", "10.0.0.110"}},
		{between(127, 191), []string{"10.0.0.127", "10.0.0.128/26"}},
		{slices.Concat(between(17, 31), between(3, 3), between(24, 25)), []string{"10.0.0.17", "10.0.0.18/31", "10.0.0.20/30", "10.0.0.24/29", "10.0.0.3"}},
	} {
		if got := addressesOf(pairsOf(model.VMNetwork{Floating: c.floating})); !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.floating, got, c.want)
		}
	}
}
