package vmcmd

import (
	"fmt"
	"testing"
)

func TestPairs(t *testing.T) {
	if got, err := ParsePairs("metadata", "owner: ada, url : https://a"); fmt.Sprint(got) != "map[owner:ada url:https://a]" {
		t.Errorf("got %q and %v, want two pairs without spaces", got, err)
	}
	for _, text := range []string{"url=https://a", "a:1,a:2"} {
		if got, err := ParsePairs("metadata", text); err == nil {
			t.Errorf("%s: got %q, want an error", text, got)
		}
	}
}
