package clustercmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

func TestAddOnFlags(t *testing.T) {
	for want, flags := range map[string]AddOnFlags{
		`"type":""}`:         {},
		`"addOns":[]`:        {Names: []string{"none"}},
		`"addOns":["a","b"]`: {Names: []string{"a", "b"}},
	} {
		var spec types.ClusterCreateSpec
		var got strings.Builder
		flags.Fill(&spec)
		if err := json.NewEncoder(&got).Encode(spec); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(got.String(), want) {
			t.Errorf("%v: got %s, want %s in it", flags, &got, want)
		}
	}
}
