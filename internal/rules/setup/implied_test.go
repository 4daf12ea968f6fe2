package setup

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestImpliedSubnet(t *testing.T) {
	for name, c := range map[string]struct {
		netmask, master, etcd string
		used                  []string
		want                  string
	}{
		"from the lowest address": {"255.255.255.0", "10.0.0.60", "10.0.0.55", []string{"10.0.0.31", "esx.example"}, "10.0.0.55-10.0.0.118"},
		"up to a host":            {"255.255.255.0", "", "10.0.0.55", []string{"10.0.0.70"}, "10.0.0.55-10.0.0.69"},
		"at the end":              {"255.255.255.0", "", "10.0.0.252", nil, "10.0.0.247-10.0.0.254"},
		"between two hosts":       {"255.255.255.0", "", "10.0.0.55", []string{"10.0.0.52", "10.0.0.58"}, ""},
		"the address of a host":   {"255.255.255.0", "", "10.0.0.55", []string{"10.0.0.55"}, ""},
		"no static address":       {"255.255.255.0", "", "", nil, ""},
		"another network":         {"255.255.255.0", "10.0.1.60", "10.0.0.55", nil, ""},
		"not a netmask":           {"255.0.255.0", "", "10.0.0.55", nil, ""},
		"no netmask":              {"", "", "10.0.0.55", nil, ""},
		"single address":          {"255.255.255.255", "", "10.0.0.1", nil, ""},
	} {
		got := ""
		properties := map[string]string{"gateway": "10.0.0.1", "dns": "10.0.0.2", "netmask": c.netmask, "master_ip": c.master, "etcd_ip1": c.etcd}
		if spec, ok := ImpliedSubnet(properties, c.used); ok {
			got = spec.RangeStart + "-" + spec.RangeEnd
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestImpliedNetwork(t *testing.T) {
	for _, c := range []struct {
		networks [][]string
		want     string
	}{
		{nil, ""},
		{[][]string{{"a", "b"}}, ""},
		{[][]string{{"a", "b"}, {"b", "c"}}, "b"},
		{[][]string{{"a", "VM Network"}}, "VM Network"},
		{[][]string{{"VM Network"}, {"a"}}, ""},
	} {
		var hosts []*model.Host
		for _, names := range c.networks {
			hosts = append(hosts, &model.Host{State: model.HostReady, Facts: model.HostFacts{Networks: names}})
		}
		if got := ImpliedNetwork(hosts); got != c.want {
			t.Errorf("%v: got %q, want %q", c.networks, got, c.want)
		}
	}
}
