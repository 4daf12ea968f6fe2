package declared

import (
	"maps"
	"strings"
	"testing"
)

func TestStoredScriptsKeepTheirMeaning(t *testing.T) {
	stored := edited(small, "scripts/ready.sh", "/bin/sh", "/bin/bash -e")
	rebuilt := maps.Clone(stored)
	Stamp(rebuilt)
	for want, definition := range map[string]map[string]string{"sh ask()": stored, "bash set -e": rebuilt} {
		k, err := new(Library).load(definition)
		if err != nil {
			t.Fatal(err)
		}
		if s := k.control().Ready; !strings.HasPrefix(s.shell+" "+s.text, want) {
			t.Errorf("got %s %q, want %s at the start", s.shell, s.text, want)
		}
	}
}
