package kit

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

func TestChoiceInAnotherCase(t *testing.T) {
	var out strings.Builder
	p := Prompter{in: strings.NewReader("fats\nFAST\n"), Out: &out, Interactive: true}
	got, err := p.Choose(types.HostChoice{Values: []string{"slow", "fast"}})
	if got != "fast" || !strings.Contains(out.String(), `"fats" is not in the list`) {
		t.Errorf("got %q and %v after %q, want fast after a refusal", got, err, out.String())
	}
}
