package files

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// awaitPassword waits until every node's plan has a password of the user ci in a private file, or until none has.
func (s *site) awaitPassword(password string, want bool) {
	s.T.Helper()
	encoded := model.Account{User: "ci", Password: password}.Encoded()
	inFile := func(f plan.File) bool { return f.Mode == "0600" && strings.Contains(string(f.Content), encoded) }
	inStep := func(step plan.Step) bool { return slices.ContainsFunc(step.Files, inFile) }
	controltest.Await(s.World, nodes.Plans, "the password "+password, func() bool {
		return !slices.ContainsFunc(all(s, nodes.Plans), func(p *plan.Plan) bool { return slices.ContainsFunc(p.Steps, inStep) != want })
	})
}

func TestLifeOfPasswords(t *testing.T) {
	s := newSite(t)
	s.env["OWN"], s.env["SHARED"] = "hunter1", "hunter2"
	shop := cluster("shop", "passwords: {ci@Registry.Example: {env: OWN}}")
	s.describe(shop, "{kind: Installation, passwords: {ci@docker.io: {env: SHARED}}}")
	s.apply("!hunter")
	s.awaitPassword("hunter1", true)
	s.awaitPassword("hunter2", true)
	for variable, password := range map[string]string{"OWN": "hunter3", "SHARED": "hunter4"} {
		s.env[variable] = password
		s.apply("(new secret)", "!hunter")
		s.awaitPassword(password, true)
	}
	s.run(0, "export", "ci@registry.example", "ci@docker.io", "!hunter")
	s.run(0, "deployment show", "ci@docker.io")
	shown := []any{all(s, applied.Records), all(s, store.AuditEntries), all(s, store.Tasks), all(s, store.Clusters), all(s, store.Deployments)}
	if text := string(must(json.Marshal(shown))); strings.Contains(text, "hunter") {
		t.Errorf("got a password in %s", text)
	}

	delete(s.env, "OWN")
	s.describe(shop, "{kind: Installation}")
	s.apply("OWN has no value")
	s.awaitPassword("hunter4", false)
	s.awaitPassword("hunter3", true)
	s.applyEach(to(""))
	if got, want := len(all(s, store.Secrets)), len(all(s, store.Hosts)); got != want {
		t.Errorf("got %d secrets, want only the %d of the hosts", got, want)
	}
}

func TestPasswordsOnTheCommandLine(t *testing.T) {
	s := newSite(t, inProject("Cluster", "orders", "type: db, flavor: small"))
	s.write("token.txt", "\ufeffhunter1\r\n")
	update := "cluster update " + s.idOf("orders") + " --password-file "
	s.run(2, update+"ci@proxy.example:3128=hunter1", "does not exist", "!hunter")
	s.run(2, update+"ci:hunter1@proxy.example", "USER@HOST=FILE", "!hunter")
	s.run(1, update+"ci@proxy.example:3128=DIR/token.txt", "is not the cluster's proxy")
	s.run(0, update+"ci@proxy.example:3128=DIR/token.txt --https-proxy http://proxy.example:3128")
	s.run(0, "cluster show "+s.idOf("orders"), "ci@proxy.example:3128")
	s.run(0, update+"ci@proxy.example:3128=")
	s.run(0, "cluster show "+s.idOf("orders"), "!ci@")
	s.run(1, "warm-pool create -n ready -k kubernetes --size 0 --password-file ci@docker.io=DIR/token.txt", "passwords")
}

func TestCompanyNetworkInFiles(t *testing.T) {
	s := newSite(t)
	const lab = "{kind: Subnet, name: lab, portGroups: a, cidr: 10.5.0.0/24, dns: 10.6.0.2"
	s.applyEach(
		to("{kind: Installation, egress: {dnsZones: {Corp.Example: 10.0.0.2}, dnsHosts: {a.b: [10.0.0.3]}, searchDomains: a.b, ntpServers: t}}", "corp.example: (none) -> 10.0.0.2"),
		to("{kind: Installation}", "10.0.0.2 -> (none)", "ntpServers: t -> (none)"),
		to(lab+", mtu: 9000}"),
		to(lab+", dockerCidr: 198.18.0.0/16}", "~ subnet lab", "mtu: 9000 -> 0"),
	)
	for flag, want := range map[string]string{
		"--mtu 576": "1280 to 9216", "--docker-cidr 10.5.0.0/16": "overlaps the subnet's own", "--docker-cidr 10.6.0.0/16": "contains the DNS server",
		"--docker-cidr 10.7.0.0/24": "/12 to /22",
	} {
		s.run(1, "subnet update lab "+flag, want)
	}
	s.run(0, "diff -f DIR", "No changes")
}
