package egress

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// If an image does not have a program that the settings need, these scripts print its name and succeed.
// The deployment's settings must not stop the plans of older clusters.
var (
	//go:embed dns.sh
	dnsScript string
	//go:embed time.sh
	timeScript string
)

// missingProgram returns the program without which a node cannot take its settings, or "".
func missingProgram(n *nodestate.State) string {
	for _, id := range []string{StepDNS, StepTime} {
		if n.Done(id) && n.Node.Report.Result(id).Output != "" {
			return model.Clip(strings.TrimSpace(n.Node.Report.Result(id).Output))
		}
	}
	return ""
}

// dnsSteps give a node a resolver of its own, if it has or had DNS settings. The resolver stays when they
// are removed, because running containers have its address.
func dnsSteps(v kind.View, n *nodestate.State) []plan.Step {
	e := v.Egress
	if !e.HasDNS() && !n.ToldTo(StepDNS) || !n.Address().IsValid() {
		return nil
	}
	var config []byte
	for _, server := range n.Node.VM.Networks[0].DNS {
		config = fmt.Appendf(config, "server=%s\n", server)
	}
	// systemd-resolved passes on a name in .local only if a domain with a tilde covers it.
	argv := append([]string{"sh", "-c", dnsScript, "sh", n.Address().String()}, e.SearchDomains...)
	if e.HasDNS() && !slices.Contains(e.SearchDomains, "local") {
		argv = append(argv, "~local")
	}
	for _, zone := range slices.Sorted(maps.Keys(e.DNSZones)) {
		for _, text := range e.DNSZones[zone] {
			server := model.NameServer(text)
			config = fmt.Appendf(config, "server=/%s/%s#%d\n", zone, server.Addr(), server.Port())
		}
	}
	for _, host := range slices.Sorted(maps.Keys(e.DNSHosts)) {
		for _, address := range e.DNSHosts[host] {
			config = fmt.Appendf(config, "host-record=%s,%s\n", host, address)
		}
	}
	return []plan.Step{{ID: StepDNS, Title: "Configure the company's DNS", LogUnits: []string{"pleiad-dns.service"},
		Command: &plan.Command{Argv: argv, Stdin: config, Report: true, TimeoutSeconds: 180}}}
}

// timeSteps set the time servers of a node, if it has or had any.
func timeSteps(v kind.View, n *nodestate.State) []plan.Step {
	if len(v.Egress.NTPServers) == 0 && !n.ToldTo(StepTime) {
		return nil
	}
	return []plan.Step{{ID: StepTime, Title: "Configure the company's time servers", LogUnits: []string{"systemd-timesyncd.service"},
		Command: &plan.Command{Argv: append([]string{"sh", "-c", timeScript, "sh"}, v.Egress.NTPServers...), Report: true, TimeoutSeconds: 180}}}
}
