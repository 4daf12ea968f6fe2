package cli

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

func TestHostFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hosts.yml")
	writeFile(t, path, hostsFile)
	var warnings strings.Builder
	specs, err := readHostFile(&warnings, path)
	if err != nil || !strings.Contains(warnings.String(), `"deployment" has no effect`) {
		t.Fatalf("got %v and the warnings %q, want one about the deployment", err, &warnings)
	}
	esx := func(address string) types.HostCreateSpec {
		return types.HostCreateSpec{Address: address, Username: "root", Password: "0123", AvailabilityZone: "rack-9",
			UsageTags: []string{"MGMT", "CLOUD"}, Metadata: map[string]string{"MANAGEMENT_DATASTORE": "datastore1"}}
	}
	want := []types.HostCreateSpec{esx("100.64.1.10"), esx("100.64.1.11"), esx("100.64.1.12"), esx("esx.example.com"),
		{Address: "unix:/run/lxd.socket", UsageTags: []string{"CLOUD"}, Driver: "lxd"},
		{Address: "taken.example.com", UsageTags: []string{"CLOUD"}}}
	if !reflect.DeepEqual(specs, want) {
		t.Errorf("got\n%+v\nwant\n%+v", specs, want)
	}

	for text, want := range map[string]string{
		"":                          "is empty",
		"hosts: [{username: root}]": "hosts.0: address_ranges is missing",
		"hosts: [{address_ranges: 10.0.0.9-10.0.0.1}]":                       `"10.0.0.9-10.0.0.1" ends before it begins`,
		"hosts: [{address_ranges: 10.0.0.9-fd00::1}]":                        "ends before it begins",
		"hosts: [{address_ranges: 10.0.0.9-12}]":                             `"10.0.0.9-12" must be FIRST-LAST`,
		"hosts: [{address_ranges: 10.0.0.0-10.255.0.0}]":                     "more than 1024 hosts",
		"hosts: [{address_ranges: a}, {address_ranges: \"b, a\"}]":           "hosts.1: duplicate address a",
		"hosts: [{name: a, address_ranges: 10.0.0.1-10.0.0.3}]":              "hosts.0: an entry with a name must have one address, but has 3",
		"hosts: [{address_ranges: a, pasword: hunter2}]":                     "pasword: unknown key",
		"hosts: [{address_ranges: a, password: [hunter2]}]":                  "password: got a list",
		"hosts: [{address_ranges: a, password: hunter2, password: hunter3}]": "already defined",
		"hosts: []": "has no hosts",
		"hosts:\n- address_ranges: a\n  password: !hunter2":                          "quotes",
		"hosts:\n- address_ranges: a\n  password: &hunter2":                          "quotes",
		"hosts:\n- address_ranges: a\n  password: *hunter2":                          "quotes",
		"hosts:\n- address_ranges: a\n  username: root\n  password: #hunter2":        "hosts.yml:4: a value that starts with # must be in quotes",
		"hosts: [{address_ranges: 'https://root:hunter2@a/b'}]":                      "has a path",
		"hosts: [{address_ranges: a}]\n---\nhosts: [{address_ranges: 'https://a/'}]": "hosts.yml:3: hosts.0: duplicate address a",
	} {
		writeFile(t, path, text)
		_, err := readHostFile(&warnings, path)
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

func TestHostFileAsPeopleWriteIt(t *testing.T) {
	specs, err := parseHostFile("hosts.yml", []byte(`hosts:
- address_ranges: [10.0.0.1, "https://10.0.0.2:8443"]
  usage_tags: cloud, mgmt
---
hosts:
- address_ranges: https://root:a-b@vc/sdk
  metadata: {ALLOWED_DATASTORES: [one, two], rack: 010}
`))
	tags := []string{"CLOUD", "MGMT"}
	want := []types.HostCreateSpec{{Address: "10.0.0.1", UsageTags: tags}, {Address: "10.0.0.2:8443", UsageTags: tags}, {
		Address: "vc", Username: "root", Password: "a-b", Driver: "vsphere", UsageTags: tags[:1],
		Metadata: map[string]string{"ALLOWED_DATASTORES": "one;two", "rack": "010"},
	}}
	if err != nil || !reflect.DeepEqual(specs, want) {
		t.Errorf("got %+v and %v, want %+v", specs, err, want)
	}
	if !describes(types.HostCreateSpec{Address: "https://vc/sdk"}, types.Host{Address: "vc"}, nil) {
		t.Error("got two hosts for a URL and its address, want one")
	}
}

func TestZoneInAnyCase(t *testing.T) {
	var all []types.Zone
	for _, name := range []string{"north", "south", "SOUTH"} {
		all = append(all, types.Zone{Meta: types.Meta{ID: "id-" + name, Name: name}})
	}
	for name, want := range map[string]string{"NORTH": "id-north", "id-north": "id-north", "SOUTH": "id-SOUTH", "east": "", "South": ""} {
		if got, err := zoneNamed(all, name); got != want || (err != nil) != (name == "South") {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}
