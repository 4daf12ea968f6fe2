package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestAddHostsSendsName(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	path := writeFile(t, filepath.Join(c.home, "hosts.yml"), "hosts: [{name: rack2-a, address_ranges: 10.0.0.40}]")
	c.mustRun("", "system", "add-hosts", path)
	if got := lastRequest[model.HostCreateSpec](t, server.requests); got.Name != "rack2-a" || got.Address != "10.0.0.40" {
		t.Errorf("got %+v, want host rack2-a at 10.0.0.40", got)
	}
}

// TestRefusedFlags checks that an unsupported flag is explained without repeating its value, which may be a password.
func TestRefusedFlags(t *testing.T) {
	c := loggedIn(t, newTestServer(t))
	for _, line := range []string{
		"target login -u ec-admin@photon.local -p hunter2 -w",
		"cluster create -n Harbor -k HARBOR --admin-password hunter2",
		"network create -n virtual --routingType ROUTED --size 16 --staticIpSize 4 --projectId hunter2",
	} {
		stdout, stderr, code := c.run("", strings.Fields(line)...)
		if code != ExitUsage || stdout != "" || !strings.Contains(stderr, "is not supported. ") || strings.Contains(stderr, "hunter2") {
			t.Errorf("%s: exit %d, %q, %q", line, code, stdout, stderr)
		}
	}
}
