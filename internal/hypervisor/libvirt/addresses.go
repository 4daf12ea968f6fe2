package libvirt

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"

	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// describeNetwork returns what libvirt knows about the addresses of a network. It ignores errors,
// because the addresses only serve as proposals.
func describeNetwork(r *request, name string, kind network) model.HostNetwork {
	if kind == hostBridge {
		return describeBridge(r, name, name)
	}
	ref, err := r.NetworkLookupByName(name)
	if err != nil {
		return model.HostNetwork{Name: name}
	}
	doc, _ := parse[libvirtxml.Network](r.NetworkGetXMLDesc(ref, 0))
	if len(doc.IPs) == 0 && doc.Bridge != nil {
		return describeBridge(r, name, doc.Bridge.Name)
	}
	n := configuredAddresses(doc)
	n.Name = name
	leases, _, _ := r.NetworkGetDhcpLeases(ref, nil, 1, 0)
	for _, lease := range leases {
		if isIPv4(lease.Ipaddr) {
			n.UsedAddresses = append(n.UsedAddresses, lease.Ipaddr)
		}
	}
	return n
}

// configuredAddresses describes the first IPv4 range of a network that libvirt manages.
func configuredAddresses(doc libvirtxml.Network) (n model.HostNetwork) {
	for _, ip := range doc.IPs {
		if !isIPv4(ip.Address) {
			continue
		}
		bits, _ := net.IPMask(net.ParseIP(ip.Netmask).To4()).Size()
		byClass, _ := net.ParseIP(ip.Address).DefaultMask().Size()
		n.Address = fmt.Sprintf("%s/%d", ip.Address, cmp.Or(int(ip.Prefix), bits, byClass))
		if doc.Forward != nil {
			n.Gateway = ip.Address
		}
		if doc.DNS == nil || doc.DNS.Enable != "no" {
			n.DNS = []string{ip.Address}
		}
		if ip.DHCP == nil {
			break
		}
		for _, r := range ip.DHCP.Ranges {
			n.DHCPRanges = append(n.DHCPRanges, model.AddressRange{Start: r.Start, End: r.End})
		}
		for _, reserved := range ip.DHCP.Hosts {
			n.UsedAddresses = append(n.UsedAddresses, reserved.IP)
		}
		break
	}
	return n
}

// describeBridge asks the interface driver, which is optional and often knows no addresses.
func describeBridge(r *request, name, bridge string) model.HostNetwork {
	n := model.HostNetwork{Name: name}
	ref, err := r.InterfaceLookupByName(bridge)
	if err != nil {
		return n
	}
	doc, _ := parse[libvirtxml.Interface](r.InterfaceGetXMLDesc(ref, 0))
	for _, p := range doc.Protocol {
		if p.Family != "ipv4" || len(p.IPs) == 0 {
			continue
		}
		n.Address = fmt.Sprintf("%s/%d", p.IPs[0].Address, p.IPs[0].Prefix)
		if len(p.Route) > 0 {
			n.Gateway = p.Route[0].Gateway
		}
	}
	return n
}

func isIPv4(text string) bool {
	a, err := netip.ParseAddr(text)
	return err == nil && a.Is4()
}
