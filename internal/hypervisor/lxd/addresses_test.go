package lxd

import (
	"fmt"
	"io/fs"
	"net/url"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

func TestConfiguredAddresses(t *testing.T) {
	for want, config := range map[string]map[string]string{
		"  [] []": {"ipv4.address": "none"},
		"100.64.2.1/23 100.64.2.1 [100.64.2.1] [{100.64.2.1 100.64.3.254}]": {"ipv4.address": "100.64.2.1/23"},
		"100.64.2.1/24 100.64.2.1 [100.64.2.1] []":                          {"ipv4.address": "100.64.2.1/24", "ipv4.dhcp": "false"},
		"100.64.2.1/24 100.64.2.2 [100.64.2.1] [{100.64.2.5 100.64.2.9} {100.64.2.20 100.64.2.29}]": {
			"ipv4.address": "100.64.2.1/24", "ipv4.dhcp.gateway": "100.64.2.2", "ipv4.dhcp.ranges": "100.64.2.5-100.64.2.9, 100.64.2.20-100.64.2.29",
		},
	} {
		n := configuredAddresses(lxdapi.Network{Type: "bridge", Managed: true, Config: config})
		if got := fmt.Sprintf("%s %s %v %v", n.Address, n.Gateway, n.DNS, n.DHCPRanges); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCheckBridgeFilter(t *testing.T) {
	for want, sysctl := range map[string]func(string) (int64, error){
		"OK br_netfilter is loaded":          func(string) (int64, error) { return 1, nil },
		"WARNING net.bridge.":                func(string) (int64, error) { return 0, nil },
		"WARNING br_netfilter is not loaded": func(string) (int64, error) { return 0, fs.ErrNotExist },
	} {
		if f := checkBridgeFilter(true, sysctl); !strings.HasPrefix(string(f.Severity)+" "+f.Message, want) {
			t.Errorf("got %+v, want %s", f, want)
		}
	}
}

func TestForbiddenSocketNamesTheGroup(t *testing.T) {
	err := host{driverkit.Host{Address: "unix:/socket"}}.explain("answer", &url.Error{Err: fs.ErrPermission})
	if action := model.AsError(err).Action; !strings.Contains(action, "incus-admin") {
		t.Errorf("got action %q, want the group that may use the socket", action)
	}
}
