package cli

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestHostFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hosts.yml")
	writeFile(t, path, hostsFile)
	specs, err := readHostFile(path)
	if err != nil {
		t.Fatal(err)
	}
	esx := func(address string) model.HostCreateSpec {
		return model.HostCreateSpec{Address: address, Username: "root", Password: "0123", AvailabilityZone: "rack-9",
			UsageTags: []string{"MGMT", "CLOUD"}, Metadata: map[string]string{"MANAGEMENT_DATASTORE": "datastore1"}}
	}
	want := []model.HostCreateSpec{esx("100.64.1.10"), esx("100.64.1.11"), esx("100.64.1.12"), esx("esx.example.com"),
		{Address: "unix:/run/lxd.socket", UsageTags: []string{"CLOUD"}, Driver: "lxd"},
		{Address: "taken.example.com", UsageTags: []string{"CLOUD"}}}
	if !reflect.DeepEqual(specs, want) {
		t.Errorf("got\n%+v\nwant\n%+v", specs, want)
	}

	for text, want := range map[string]string{
		"":                          "has no hosts",
		"hosts: [{username: root}]": "hosts[0]: address_ranges is missing",
		"hosts: [{address_ranges: 10.0.0.9-10.0.0.1}]":                       `"10.0.0.9-10.0.0.1" ends before it begins`,
		"hosts: [{address_ranges: 10.0.0.9-fd00::1}]":                        "ends before it begins",
		"hosts: [{address_ranges: 10.0.0.9-12}]":                             `"10.0.0.9-12" must be FIRST-LAST`,
		"hosts: [{address_ranges: 10.0.0.0-10.255.0.0}]":                     "more than 1024 hosts",
		"hosts: [{address_ranges: a}, {address_ranges: \"b, a\"}]":           "hosts[1]: duplicate address a",
		"hosts: [{name: a, address_ranges: 10.0.0.1-10.0.0.3}]":              "hosts[0]: an entry with a name must have one address, but has 3",
		"hosts: [{address_ranges: a, pasword: hunter2}]":                     "field pasword not found",
		"hosts: [{address_ranges: a, password: [hunter2]}]":                  "is not a valid host file",
		"hosts: [{address_ranges: a, password: hunter2, password: hunter3}]": "field password already set",
	} {
		writeFile(t, path, text)
		_, err := readHostFile(path)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: got error %v, want %q without the password", text, err, want)
		}
	}
}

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
