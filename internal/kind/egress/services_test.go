package egress

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestDNSAndTimeRestartNothing(t *testing.T) {
	v := cluster(model.Egress{}, "a", "b")
	roll(t, &v, anyone)
	work(&v, "a", "b")
	for _, v.Egress = range []model.Egress{{SearchDomains: []string{"corp.example"}, NTPServers: []string{"time"}}, {}} {
		told, c := roll(t, &v, anyone)
		if steps := v.Nodes[0].Plan.Steps; len(told) != 2 || c.Status != "False" || len(steps) != 3 {
			t.Errorf("got %+v, and %d steps for %v; want both nodes to get only DNS and time", c, len(steps), told)
		}
		work(&v, "a", "b")
		if _, c := roll(t, &v, anyone); c.Status != "True" {
			t.Errorf("got %+v, want True", c)
		}
	}
}

func TestImageWithoutResolverIsNamed(t *testing.T) {
	v := cluster(model.Egress{SearchDomains: []string{"corp.example"}}, "old")
	roll(t, &v, anyone)
	work(&v, "old")
	v.Nodes[0].Report.Result(StepDNS).Output = "dnsmasq\n"
	if _, c := roll(t, &v, anyone); c.Status != "False" || !strings.Contains(c.Message, "old has no dnsmasq") || !strings.Contains(c.Action, "upgrade") {
		t.Errorf("got %+v, want False with the advice to upgrade", c)
	}
}

func TestOnlyUnitsGetTheProxysPassword(t *testing.T) {
	v := cluster(model.Egress{Proxy: model.Proxy{HTTPSProxy: "http://proxy:3128"}}, "a")
	v.Accounts = model.Accounts{"proxy:3128": {User: "ci", Host: "proxy:3128", Password: "hunter2"}}
	for _, f := range steps(v, runtime, nil)[0].Files {
		if has := strings.Contains(string(f.Content), "hunter2"); has != (f.Mode == "0600") {
			t.Errorf("%s with mode %s: got the password: %t, want it only in a private file", f.Path, f.Mode, has)
		}
	}
	if files := steps(v, Runtime{}, nil)[0].Files; len(files) != 1 || !runtime.needsPasswords(v) {
		t.Errorf("got %d files for a kind that downloads nothing, want only that of shells", len(files))
	}
}
