package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestAddOnFlags(t *testing.T) {
	for want, flags := range map[string]addOnFlags{
		`"type":""}`:                           {},
		`"addOns":[]`:                          {names: []string{"none"}},
		`"addOns":["a","b"]`:                   {names: []string{"a", "b"}},
		`"addOnValues":{"a":{"x":"1.2,b=c"}}`:  {settings: []string{"a.x=1.2,b=c"}},
		`form ADD-ON.NAME=VALUE (was "x=1.2")`: {settings: []string{"x=1.2"}},
	} {
		var spec model.ClusterCreateSpec
		var got strings.Builder
		if err := flags.fill(&spec); err != nil {
			got.WriteString(err.Error())
		} else if err := json.NewEncoder(&got).Encode(spec); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(got.String(), want) {
			t.Errorf("%v: got %s, want %s in it", flags, &got, want)
		}
	}
}
