package firewall

import (
	_ "embed"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// On an operator's own machine, a node's rules also apply to the machine's programs and its other networks. There the
// rules can use $machine_tcp and $machine_udp, and $outside has all interfaces that the machine had before the node.

//go:embed machine.sh
var machineScript []byte

const (
	machineDir  = "/etc/pleiad-firewall/"
	machineUnit = "pleiad-machine-firewall.service"
)

const machineUnitFile = `[Unit]
Description=Keep the ports of the machine open in the firewall of its node
After=` + Unit + `

[Service]
ExecStart=sh ` + machineDir + `machine watch
Restart=always
RestartSec=5

[Install]
WantedBy=multi-user.target
`

// machineTemplate takes the cluster's addresses. It lets the machine's programs answer everywhere, and the node's
// only at the cluster's addresses, which a VPN may reach through another interface.
const machineTemplate = `    tcp dport $machine_tcp accept
    udp dport $machine_udp accept
    iifname != $first meta nfproto ipv6 drop
    iifname != $first ip daddr != { %s } drop
`

// machineCommand loads the rules from standard input, and keeps them in step with the machine.
const machineCommand = `set -e
cd ` + machineDir + `
cat >rules.new
sync rules.new
mv rules.new rules
sh machine once
systemctl daemon-reload
systemctl enable --quiet ` + machineUnit + `
systemctl restart ` + machineUnit

// machineSteps take the place of the one step that other nodes have.
func machineSteps(address string, rules Rules) (files, load plan.Step) {
	file := func(path string, content []byte) plan.File {
		return plan.File{Path: path, Mode: "0644", Content: content}
	}
	files = plan.Step{ID: Step + "-files", Title: "Prepare the firewall for the machine", Files: []plan.File{
		file(machineDir+"address", []byte(address)),
		file(machineDir+"load", []byte(script)),
		file(machineDir+"machine", machineScript),
		file("/etc/systemd/system/"+machineUnit, []byte(machineUnitFile)),
	}}

	load = plan.Step{ID: Step, Title: stepTitle, LogUnits: []string{machineUnit}, Command: &plan.Command{
		Argv: []string{"sh", "-c", machineCommand}, Env: []string{"VERSION=" + files.Hash()}, Stdin: rules,
	}}
	return files, load
}
