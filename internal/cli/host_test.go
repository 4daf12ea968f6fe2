package cli

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/model"
)

func TestHostCreateAsks(t *testing.T) {
	server := newTestServer(t)
	server.zones.put(model.Zone{Meta: meta("zone-id", "rack-1")})
	answers := []string{"mainframe", "h1", "", "root", "secret", "y", "", "3", "west", "1, storage", "1"}
	loggedIn(t, server).mustRun(strings.Join(answers, "\n"), "host", "create")
	want := model.HostCreateSpec{
		Driver: "mainframe", Address: "h1", Username: "root", Password: "secret", Fingerprint: "abcd", AvailabilityZone: "zone-id",
		UsageTags: []string{model.UsageCloud}, Metadata: map[string]string{"cluster": "west", "networks": "front;storage"},
	}
	if diff := cmp.Diff(want, lastRequest[model.HostCreateSpec](t, server.requests)); diff != "" {
		t.Errorf("request (-want +got): %s", diff)
	}
}

func TestHostMetadataFlags(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	c.mustRun("", "-n", "host", "create", "-i", "h1", "-m", "a=VM Network;x, b=2", "-m", `{"c": "1,2"}`, "--isolation", "vm")
	want := map[string]string{"a": "VM Network;x", "b": "2", "c": "1,2", "isolation": "vm"}
	if got := lastRequest[model.HostCreateSpec](t, server.requests).Metadata; !maps.Equal(got, want) {
		t.Errorf("create: got %v, want %v", got, want)
	}
	c.mustRun("", "host", "update", hostID, "-m", "a=,b=3")
	want = map[string]string{"a": "", "b": "3"}
	if got := lastRequest[model.HostUpdateSpec](t, server.requests).Metadata; !maps.Equal(got, want) {
		t.Errorf("update: got %v, want %v", got, want)
	}
}

func TestHostFromCloudsFile(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	path := writeFile(t, filepath.Join(c.home, "clouds.yaml"), `clouds:
  east: {region_name: one, interface: internal, auth: {auth_url: "https://h1:5000/v3", application_credential_id: id, application_credential_secret: hush}}
  west: {}`)
	c.mustRun("", "-n", "host", "create", "--driver", "mainframe", "--clouds-file", path, "--cloud", "east", "-m", "region=two")
	want := model.HostCreateSpec{
		Driver: "mainframe", Address: "h1:5000", Username: "id", Password: "hush",
		UsageTags: []string{model.UsageCloud}, Metadata: map[string]string{"region": "two", "interface": "internal"},
	}
	if diff := cmp.Diff(want, lastRequest[model.HostCreateSpec](t, server.requests)); diff != "" {
		t.Errorf("request (-want +got): %s", diff)
	}
	for want, flags := range map[string][]string{
		"east or west": {"--clouds-file", path}, "needs --clouds-file": {"--cloud", "east"}, "omit --address": {"--clouds-file", path, "-i", "h2"},
	} {
		if _, stderr, code := c.run("", append([]string{"host", "check"}, flags...)...); code != ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%q: got exit code %d and %q, want %q", flags, code, stderr, want)
		}
	}
}

func TestHostShow(t *testing.T) {
	server := newTestServer(t)
	server.hosts.put(model.Host{Meta: meta("id", "east"), PresentedFingerprint: "abcd", Facts: model.HostFacts{
		Isolation: model.IsolationVM, Machines: 4, RestartsVMs: true, Notes: []string{"VMs are emulated"},
	}})
	got := loggedIn(t, server).mustRun("", "host", "show", "east")
	for _, want := range []string{"host update east --fingerprint abcd", "Isolation:", "4, with automatic restart", "VMs are emulated"} {
		if !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant %q", got, want)
		}
	}
}

func TestAdditionalSubnetsFlag(t *testing.T) {
	server := newTestServer(t)
	loggedIn(t, server).mustRun("", "-n", "cluster", "create", "-t", "acme", "-p", "web", "--name", "a", "--type", "KUBERNETES", "--additional-subnets", "nodes", "--no-wait")
	if got := lastRequest[model.ClusterCreateSpec](t, server.requests).AdditionalSubnetIDs; !slices.Equal(got, []string{subnetID}) {
		t.Errorf("got subnets %v, want %s", got, subnetID)
	}
}
