// Package floating moves the address of a cluster's API between the nodes that serve it.
// keepalived runs on each of them and assigns the address to one by VRRP (RFC 5798). The
// node image needs Debian's keepalived and the programs that the check script uses.
//
//   - Adverts are unicast. Some hypervisor networks drop multicast, and clusters on the
//     same network could take each other's addresses. Adverts that do not come from a peer
//     are ignored.
//   - A node without peers has the floating address itself as its peer, because keepalived
//     would fall back to multicast without any. Its adverts stay on the node, except for
//     one that it may send just before it takes the address. Other nodes ignore that one.
//   - A node keeps the address when another one returns, so that a failure interrupts
//     connections once and not twice.
//   - Adverts are sent every half second. Another node takes over within two seconds after
//     a node fails, or after its check fails.
//   - Among more than three nodes, the holder repeats its announcement. Two that are cut off
//     pass the address between them before both give it up, and clients would keep sending
//     to the last one until their ARP entries expire.
//
// On a host that routes floating addresses, no node has peers in its configuration. Each has the
// address while its check passes, and the controller routes the address to one of them. The same goes
// for the inner endpoint of a cluster without a floating address, where each node picks one for itself.
//
// The package is pure: it creates steps of plans. It is safe for concurrent use.
package floating

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/netip"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps that make a node hold the address, and release it.
const (
	StepHold    = "keepalived"
	StepRelease = "release"
)

const stepConfigure = "endpoint"

// peerIndent precedes each peer in the configuration.
const peerIndent = "\n    "

// Files on a node.
const (
	ConfigFile = "/etc/keepalived/keepalived.conf.in"
	CheckFile  = "/etc/keepalived/check-api"
)

// routerID can be the same for all clusters, because only peers receive the adverts.
const routerID = 61

const keepalivedTemplate = `global_defs {
  router_id %s
  vrrp_version 3
  enable_script_security
  script_user root
}
vrrp_script api {
  script %s
  interval 1
  timeout 3
  fall 2
  rise 1
}
vrrp_instance api {
  state BACKUP
  nopreempt
  interface INTERFACE
  virtual_router_id %d
  priority 100
  advert_int 0.5
  check_unicast_src
  unicast_src_ip %s
  unicast_peer {
    %s
  }
  virtual_ipaddress {
    %s dev INTERFACE
  }
%s}
`

// tracking makes keepalived give up the address while the check fails.
const tracking = "  track_script {\n    api\n  }\n"

// announcing makes the holder send a gratuitous ARP request every two seconds.
const announcing = "  garp_master_refresh 2\n"

// holdScript activates the configuration. The name of the interface that has the node's
// address depends on the hypervisor. The file is replaced whole, because a keepalived that is
// starting hangs if it finds it empty. "systemctl enable" would also update the package's SysV
// script, which takes several reloads of systemd.
const holdScript = `set -e
interface=$(ip -o -4 address show to "$1" | awk '{ print $2; exit }')
active=/etc/keepalived/keepalived.conf
sed "s/INTERFACE/$interface/" "$2" >$active.new
mv $active.new $active
systemctl add-wants --quiet --no-reload multi-user.target keepalived.service
systemctl reload-or-restart keepalived.service`

// Hold returns the steps that let a node hold the API's address as long as the script check
// succeeds, which must finish within two seconds. Without peers the node always holds the
// address, because no other node could take over.
func Hold(node kind.Node, endpoint netip.Addr, subnet *model.Subnet, peers []netip.Addr, check string) []plan.Step {
	names, options := []string{endpoint.String()}, ""
	if len(peers) > 0 {
		options = tracking
	}
	if len(peers) > 2 && !IsRouted(node, endpoint) {
		options += announcing
	}

	if IsRouted(node, endpoint) {
		subnet = nil // the address gets /32, because other zones are behind the gateway
	} else if len(peers) > 0 {
		names = nil
		for _, p := range peers {
			names = append(names, p.String())
		}
	}
	address := node.Address()
	config := fmt.Sprintf(keepalivedTemplate, node.VM.Name, CheckFile, routerID, address,
		strings.Join(names, peerIndent), netip.PrefixFrom(endpoint, prefixOf(subnet)), options)
	sum := sha256.Sum256([]byte(config + check))
	return []plan.Step{
		{ID: stepConfigure, Title: "Configure the API's floating address", Files: []plan.File{
			{Path: CheckFile, Mode: "0700", Content: []byte(check)},
			{Path: ConfigFile, Mode: "0644", Content: []byte(config)},
		}},
		{ID: StepHold, Title: "Start keepalived for the API's address",
			Command: &plan.Command{
				Argv: []string{"sh", "-c", holdScript, "sh", address.String(), ConfigFile},
				// Makes the step run again when the configuration changes.
				Env: []string{"CONFIGURATION=" + hex.EncodeToString(sum[:8])},
			},
			LogUnits: []string{"keepalived.service"}},
	}
}

// IsRouted reports whether something other than VRRP decides if a node receives the API's address.
func IsRouted(node kind.Node, endpoint netip.Addr) bool {
	return endpoint == model.InnerEndpoint || len(node.VM.Networks) > 0 && node.VM.Networks[0].Routed
}

// prefixOf returns the prefix length of the subnet.
func prefixOf(s *model.Subnet) int {
	if s != nil {
		if p, err := netip.ParsePrefix(s.CIDR); err == nil {
			return p.Bits()
		}
	}
	return 32
}

// Release returns the step that moves the API's address to another node immediately.
func Release() plan.Step {
	return plan.Step{ID: StepRelease, Title: "Release the API's address",
		Command: &plan.Command{Argv: []string{"systemctl", "disable", "--now", "keepalived.service"}}}
}
