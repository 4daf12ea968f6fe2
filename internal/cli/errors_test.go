package cli

import (
	"encoding/json"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

// TestRefusal checks that people get only the message and the action, and that JSON has the fields too.
func TestRefusal(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	const line = "project create -n big -r gold -l 'vm.memory 64 GB'"

	_, stderr, _ := c.run("", words(line+" -o json")...)
	var d kit.ErrorDocument
	if err := json.Unmarshal([]byte(stderr), &d); err != nil || d.Data["usage"] != "vm.memory, 16 GB" {
		t.Fatalf("got %s, error %v; want a document with the usage in its data", stderr, err)
	}

	want := "Error: " + d.Message + " (QuotaError)\nNext: " + d.Action + "\n"
	if _, stderr, code := c.run("", words(line)...); code != ExitError || stderr != want {
		t.Errorf("got exit %d and %q, want exit %d and %q", code, stderr, ExitError, want)
	}
}
