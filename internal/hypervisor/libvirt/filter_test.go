package libvirt

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// testFilter gives a namespace the addresses and the filter of a running VM, because the test's
// guest has no network stack.
func testFilter(t *testing.T, l *lab) {
	d := open(t, l.target())
	spec, n := l.spec(t, d), l.network(1)
	floating, foreign, observed := l.network(2).IPAddress, l.network(3).IPAddress, l.network(4).IPAddress
	n.Filtered, n.Floating = true, []string{foreign}
	spec.Networks = []model.VMNetwork{n}
	must(t, d.StartVM(t.Context(), create(t, d, spec)))
	n.Floating = []string{floating}
	must(t, d.SetFloating(t.Context(), spec.ID, n))

	port := l.Bridge + "a"
	vm, neighbor := wiretest.Host.Plug(t, l.Bridge, port, n.IPAddress+"/24"), wiretest.Host.Plug(t, l.Bridge, l.Bridge+"b", observed+"/24")
	vm.Shell(t, `ip link set eth0 address "$1"`, n.MACAddress)
	l.Shell(t, `tap=$(virsh -q domiflist "$1" | awk '{ print $1 }')
		virsh nwfilter-binding-dumpxml "$tap" | sed "s/$tap/$2/" | virsh nwfilter-binding-create /dev/stdin`, spec.ID, port)
	defer l.Shell(t, `virsh nwfilter-binding-delete "$1"`, port)
	vm.ExpectTakeover(t, "announce the floating address", true, neighbor, floating)
	vm.ExpectForgery(t, false, neighbor, observed, foreign)
	wiretest.Host.Plug(t, l.Bridge, l.Bridge+"c", l.network(5).IPAddress+"/24").ExpectForgery(t, true, neighbor, observed, foreign)
}
