package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

// site is what a box needs for itself on this machine: a bridge with two subnets, and a port.
type site struct {
	bridge  string
	address netip.Prefix // of the bridge
	port    int
}

// claim takes a name until the end of the test, unless a test in this process or another has it.
// The claim is an abstract socket, which the kernel frees even if the test is killed.
func claim(t *testing.T, name string) bool {
	t.Helper()
	socket, err := new(net.ListenConfig).Listen(t.Context(), "unix", "@"+name)
	if errors.Is(err, unix.EADDRINUSE) {
		return false
	}
	check(t, err)
	t.Cleanup(func() { check(t, socket.Close()) })

	return true
}

// claimSite returns the first site that no running test has.
func claimSite(t *testing.T) site {
	t.Helper()
	const sites = 8

	for number := range sites {
		bridge := fmt.Sprint("ple2e", number)
		if !claim(t, bridge) {
			continue
		}

		address := netip.MustParsePrefix(fmt.Sprintf("100.64.%d.1/24", 60+2*number))

		return site{bridge: bridge, address: address, port: 20443 + 100*number}
	}

	t.Fatalf("%d tests already run a devbox on this machine; wait until one has ended", sites)

	return site{}
}

// ip returns an address in the site's first subnet (0) or its second (1).
func (s site) ip(subnet, host byte) string {
	address := s.address.Addr().As4()
	address[2] += subnet
	address[3] = host

	return netip.AddrFrom4(address).String()
}
