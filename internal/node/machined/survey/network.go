package survey

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Addresses returns the routable IPv4 addresses of an interface, the primary one first.
func Addresses(i net.Interface) (all []netip.Prefix, _ error) {
	addresses, err := i.Addrs()
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr().Is4() && prefix.Addr().IsGlobalUnicast() {
			all = append(all, prefix)
		}
	}
	return all, err
}

// interfaces returns the interfaces with an address, those with a default route first.
func (f files) interfaces() ([]model.MachineInterface, error) {
	links, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	var routed, others []model.MachineInterface
	gateways := f.gateways()
	for _, l := range links {
		if l.Flags&net.FlagUp == 0 {
			continue
		}
		addresses, err := Addresses(l)
		if err != nil {
			return nil, err
		}
		if len(addresses) == 0 {
			continue
		}
		i := model.MachineInterface{Name: l.Name, MAC: l.HardwareAddr.String(), Address: addresses[0].String(), Gateway: gateways[l.Name]}
		if i.Gateway != "" {
			routed = append(routed, i)
		} else {
			others = append(others, i)
		}
	}
	return limited(append(routed, others...)), nil
}

// gateways returns the next hop of the default route, by interface.
func (f files) gateways() map[string]string {
	const name, destination, gateway, mask = 0, 1, 2, 7
	all := map[string]string{}
	for line := range strings.Lines(f.read("proc/net/route")) {
		route := strings.Fields(line)
		if len(route) <= mask || route[destination] != "00000000" || route[mask] != "00000000" {
			continue
		}
		if hop, err := strconv.ParseUint(route[gateway], 16, 32); err == nil && hop != 0 {
			all[route[name]] = net.IP(binary.NativeEndian.AppendUint32(nil, uint32(hop))).String()
		}
	}
	return all
}

// nameServers leaves out local ones, which a node's containers could not reach.
func (f files) nameServers() []string {
	for _, name := range []string{"etc/resolv.conf", "run/systemd/resolve/resolv.conf"} {
		servers := slices.DeleteFunc(f.values(name, "nameserver"), func(server string) bool {
			address, err := netip.ParseAddr(server)
			return err != nil || !address.IsGlobalUnicast()
		})
		if len(servers) > 0 {
			return servers
		}
	}
	return nil
}
