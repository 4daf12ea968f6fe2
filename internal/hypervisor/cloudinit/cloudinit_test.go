package cloudinit

import (
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func TestNetworkConfigHasOneDefaultRoute(t *testing.T) {
	got := NetworkConfig(hypervisor.VMSpec{Networks: []model.VMNetwork{
		{MACAddress: "02:00:00:00:00:0A"},
		{MACAddress: "02:00:00:00:00:0b", IPAddress: "192.0.2.5", Prefix: 24, Gateway: "192.0.2.1", DNS: []string{"192.0.2.2"}},
		{MACAddress: "02:00:00:00:00:0c", IPAddress: "203.0.113.5", Prefix: 24, Gateway: "203.0.113.1"},
	}})
	const want = `{"ethernets":{` +
		`"eth0":{"dhcp4":true,"match":{"macaddress":"02:00:00:00:00:0a"},"set-name":"eth0"},` +
		`"eth1":{"addresses":["192.0.2.5/24"],"dhcp4":false,"match":{"macaddress":"02:00:00:00:00:0b"},` +
		`"nameservers":{"addresses":["192.0.2.2"]},"routes":[{"to":"0.0.0.0/0","via":"192.0.2.1"}],"set-name":"eth1"},` +
		`"eth2":{"addresses":["203.0.113.5/24"],"dhcp4":false,"match":{"macaddress":"02:00:00:00:00:0c"},"set-name":"eth2"}` +
		`},"version":2}`
	if string(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
