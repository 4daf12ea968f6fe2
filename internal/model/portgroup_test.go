package model

import "testing"

func TestNetworkIn(t *testing.T) {
	networks := []string{"br0", "10.0.7.0/24", "203.0.113.7/32"}
	for portGroup, want := range map[string]string{
		"br0": "br0", "br1": "", "10.0.7.0/24": "10.0.7.0/24", "10.0.0.0/16": "10.0.7.0/24", "10.0.7.0/25": "",
		"203.0.113.0/24": "203.0.113.7/32", "198.51.100.0/24": "",
	} {
		if got := NetworkIn([]string{portGroup}, networks); got != want {
			t.Errorf("%s: got %q, want %q", portGroup, got, want)
		}
	}
}
