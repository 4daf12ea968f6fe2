package libvirt

import (
	"fmt"
	"testing"

	"libvirt.org/go/libvirtxml"
)

func TestConfiguredAddresses(t *testing.T) {
	for text, want := range map[string]string{
		`<forward mode="nat"/><ip family="ipv6" address="fd00::1" prefix="64"/><ip address="100.64.3.1" netmask="255.255.254.0"><dhcp>
		<range start="100.64.3.2" end="100.64.3.99"/><host name="printer" ip="100.64.3.200"/></dhcp></ip>`: "100.64.3.1/23 100.64.3.1 [100.64.3.1] [{100.64.3.2 100.64.3.99}] [100.64.3.200]",
		`<dns enable="no"/><ip address="100.64.3.1" prefix="28"/>`: "100.64.3.1/28  [] [] []",
		`<forward mode="bridge"/>`:                                 "  [] [] []",
	} {
		doc, err := parse[libvirtxml.Network]("<network>"+text+"</network>", nil)
		must(t, err)
		n := configuredAddresses(doc)
		equal(t, "addresses", fmt.Sprintf("%s %s %v %v %v", n.Address, n.Gateway, n.DNS, n.DHCPRanges, n.UsedAddresses), want)
	}
}
