package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
)

func TestPairs(t *testing.T) {
	if got, err := parsePairs("metadata", "owner: ada, url : https://a"); fmt.Sprint(got) != "map[owner:ada url:https://a]" {
		t.Errorf("got %q and %v, want two pairs without spaces", got, err)
	}
	for _, text := range []string{"url=https://a", "a:1,a:2"} {
		if got, err := parsePairs("metadata", text); err == nil {
			t.Errorf("%s: got %q, want an error", text, got)
		}
	}
}

func TestChoiceInAnotherCase(t *testing.T) {
	var out strings.Builder
	p := prompter{in: strings.NewReader("fats\nFAST\n"), out: &out, interactive: true}
	got, err := p.choose(types.HostChoice{Values: []string{"slow", "fast"}})
	if got != "fast" || !strings.Contains(out.String(), `"fats" is not in the list`) {
		t.Errorf("got %q and %v after %q, want fast after a refusal", got, err, out.String())
	}
}

func TestTargetFromTheAddressOfAPage(t *testing.T) {
	if got, err := input.ServerURL("https://a.example:9443/clusters?x=1#y"); got != "https://a.example:9443" {
		t.Errorf("got %q and %v, want the server's address", got, err)
	}
}

func TestPasswordWithoutAValue(t *testing.T) {
	_, err := parseHostFile("hosts.yml", []byte("hosts: [{password: ~, username: root, address_ranges: a}]"))
	if !strings.Contains(fmt.Sprint(err), "password: has no value") {
		t.Errorf("got %v, want the password named", err)
	}
}
