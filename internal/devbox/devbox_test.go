package devbox

import (
	"bytes"
	"context"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/base/process"
)

// TestDownAfterFailedUp checks that Down removes all hosts of an Up that failed at its first daemon.
func TestDownAfterFailedUp(t *testing.T) {
	var out bytes.Buffer
	// The first daemon fails because the bridge has no name.
	o := Options{Dir: t.TempDir(), Hosts: 2, Address: DefaultAddress, Port: 1, Out: &out}
	if err := Up(t.Context(), o); err == nil || !strings.Contains(err.Error(), "daemon 1") {
		t.Fatalf("got error %v from Up, want one for daemon 1", err)
	}
	for i := range o.Hosts { // as if Up had failed later
		if err := os.MkdirAll(o.hostDir(i), 0o711); err != nil {
			t.Fatal(err)
		}
	}
	out.Reset()
	if err := Down(t.Context(), o.Dir, &out); err != nil {
		t.Fatal(err)
	}
	if want := "removing daemon 2\nremoving daemon 1\n"; out.String() != want {
		t.Errorf("got output %q from Down, want %q", &out, want)
	}
	if _, err := os.Stat(o.Dir); err == nil {
		t.Error("Down did not remove the directory")
	}
}

// TestStartingServer runs Up again after it was interrupted while the server was starting. The
// server is running but does not answer yet.
func TestStartingServer(t *testing.T) {
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	sum, err := fileSum(exe)
	if err != nil {
		t.Fatal(err)
	}
	running, err := process.Find(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Dir: t.TempDir(), Exe: exe, Address: netip.MustParsePrefix("127.0.0.1/8"), Out: t.Output()}
	st := state{Server: running, Exe: sum}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := o.server(canceled, &st); err == nil {
		t.Error("got no error although the server does not answer")
	}
	if err := os.WriteFile(o.readyFile(), []byte("sum"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := o.server(canceled, &st); err != nil {
		t.Errorf("got error %v although the server answers", err)
	}
}
