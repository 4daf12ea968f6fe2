package hostcmd

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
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
	if !Describes(types.HostCreateSpec{Address: "https://vc/sdk"}, types.Host{Address: "vc"}, nil) {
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
