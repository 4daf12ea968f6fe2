package model

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
)

func TestNamesOfEgress(t *testing.T) {
	for given, want := range map[string]string{
		`{"dnsZones":{" Corp.Example.":["10.0.0.2 "],".corp.example":["10.0.0.3:5353","10.0.0.2"]}}`: `{"dnsZones":{"corp.example":["10.0.0.2","10.0.0.3:5353"]}}`,

		`{"dnsZones":{"consul":["10.0.0.2"]}}`:            `"consul":["10.0.0.2"]`,
		`{"dnsZones":{"a.b":["127.0.0.53"]}}`:             "127.0.0.53 must be the IPv4 address of another machine",
		`{"dnsZones":{"a.b":["ns.a.b"]}}`:                 "of a.b: ns.a.b must be",
		`{"dnsZones":{"a.b":[]}}`:                         "a.b has no address",
		`{"dnsZones":{"svc.cluster.local":["10.0.0.2"]}}`: "which Kubernetes answers itself",
		`{"dnsHosts":{"git":["10.0.0.2"]}}`:               "git must have a domain",
		`{"dnsHosts":{"a.b":["fe80::1%x\ny"]}}`:           "each entry must be an IP address",
		`{"searchDomains":["a.b\nDNS=x"]}`:                "each entry must be a DNS name",
		`{"searchDomains":["a","b","c","d","e","f","g"]}`: "7 entries, at most 6",
		`{"ntpServers":["Time.Example","10.0.0.1"]}`:      `["time.example","10.0.0.1"]`,
		`{"ntpServers":["u:hunter2@time"]}`:               "each entry must be a host name",
	} {
		var e Egress
		if err := json.Unmarshal([]byte(given), &e); err != nil {
			t.Fatal(err)
		}
		checked, err := e.Checked()
		got, _ := json.Marshal(checked)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}

func TestAccountsWith(t *testing.T) {
	before := Accounts{"r.example": {"ci", "r.example", "one"}}
	for _, c := range []struct {
		passwords map[string]string
		want      string
	}{
		{map[string]string{"robot$a@b.c@HTTPS://Index.Docker.io/": "x"}, "[robot$a@b.c@docker.io ci@r.example]"},
		{map[string]string{"a@r.example": "x", "ci@r.example": ""}, "[a@r.example]"},
		{map[string]string{"z@r.example": "x"}, "[z@r.example]"},
		{map[string]string{"ci@r.example": ""}, "[]"},
		{map[string]string{"z@r.example": ""}, "none to remove"},
		{map[string]string{"a@h": "x", "b@h": "y"}, "h has two users"},
		{map[string]string{"a:hunter2@h": "x"}, "must be USER@HOST"},
		{map[string]string{"r.example": "x"}, "must be USER@HOST"},
		{map[string]string{"a@h": "hunter2\x00"}, "must be text"},
	} {
		after, _, err := before.With(c.passwords)
		got := fmt.Sprint(after.Names())
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%v: got %s, want %s", c.passwords, got, c.want)
		}
	}
}

func TestOutboundOver(t *testing.T) {
	const password = `p@ss +%$"'\`
	base := Outbound{
		Egress: Egress{Proxy: Proxy{HTTPSProxy: "http://Proxy:3128/"}, SearchDomains: []string{"a", "b"}, NTPServers: []string{"t"},
			DNSZones: map[string][]string{"a": {"1"}, "b": {"2"}}},
		Accounts: Accounts{"proxy:3128": {`CORP\u`, "proxy:3128", password}, "r": {"shared", "r", "x"}},
	}
	own := Outbound{Egress: Egress{SearchDomains: []string{"b"}, DNSZones: map[string][]string{"b": {"3"}}}, Accounts: Accounts{"r": {"own", "r", "y"}}}
	o := own.Over(base)
	if got, want := fmt.Sprint(o.DNSZones, o.SearchDomains, o.NTPServers, o.RegistryAccounts()), "map[a:[1] b:[3]] [b a] [t] [own@r]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	address := o.SignedInProxy().HTTPSProxy
	if u, err := url.Parse(address); err != nil || u.User.String() != url.UserPassword(`CORP\u`, password).String() || strings.ContainsAny(address, ` $"'\`) {
		t.Errorf("got the proxy %s and %v, want the escaped account", address, err)
	}
	own.Proxy.NoProxy = []string{"*"}
	if got := own.Over(base).Accounts.Names(); len(got) != 1 {
		t.Errorf("got %v for a cluster without the proxy, want only its own account", got)
	}
}
