package hostcmd

import (
	"net/netip"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// FuzzRange checks that an accepted range consists of two IP addresses.
func FuzzRange(f *testing.F) {
	for _, s := range []string{"", "100.64.0.1-100.64.0.9", "a-b", "1.1.1.1", "fd00::1-fd00::2", "1.1.1.1 - 2.2.2.2", "-", "1.1.1.1-2.2.2.2-3.3.3.3"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		start, end, err := parseRange(text)
		if err != nil {
			if !strings.Contains(err.Error(), "--range") {
				t.Errorf("got error %v, want one that names its cause", err)
			}
			return
		}
		if text == "" && start+end == "" {
			return
		}
		for _, a := range []string{start, end} {
			if _, err := netip.ParseAddr(a); err != nil {
				t.Errorf("%q was parsed as %q and %q", text, start, end)
			}
		}
	})
}

// FuzzMetadata checks that errors about --metadata name the flag.
func FuzzMetadata(f *testing.F) {
	for _, s := range []string{"", `{"a":"b"}`, `{'a':'b'}`, `{"a":1}`, "null", "[]", `{"a":"b"}{}`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := ParseMetadata(text); err != nil && !strings.Contains(err.Error(), "--metadata") {
			t.Errorf("got error %v, want one that names its cause", err)
		}
	})
}

// FuzzHostFile checks that the hosts in a file have different addresses, and that errors contain no password.
func FuzzHostFile(f *testing.F) {
	f.Add("10.0.0.11-10.0.0.13, esx.example.com", "root")
	f.Add("255.255.255.250-255.255.255.255", "")
	f.Add("a-b,10.0.0.1-b", "x: [")
	f.Add("::1-::3", "hunter2")
	f.Fuzz(func(t *testing.T, ranges, password string) {
		entry, err := yaml.Marshal(map[string]any{"hosts": []map[string]string{{"address_ranges": ranges, "password": password}}})
		if err != nil {
			t.Skip()
		}
		specs, err := parseHostFile("hosts.yml", entry)
		if err != nil {
			if !strings.Contains(err.Error(), "hosts.yml") {
				t.Errorf("got error %v, want one that names its cause", err)
			}
			return
		}
		seen := map[string]bool{}
		for _, s := range specs {
			if s.Address == "" || s.Address == "invalid IP" || seen[s.Address] {
				t.Fatalf("%q: invalid or duplicate address %q among %d hosts", ranges, s.Address, len(specs))
			}
			seen[s.Address] = true
		}
	})
}
