package devbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/devbox/lxdhost"
)

// sharedRange is that of carriers. Tailscale drops its packets on all interfaces but its own.
var sharedRange = netip.MustParsePrefix("100.64.0.0/10")

// chooseAddress returns the address that the devbox already has, or else one in a network that the machine does not know.
func (o *Options) chooseAddress(ctx context.Context) (netip.Prefix, error) {
	if own := lxdhost.AddressOf(o.hostDir(0)); own.IsValid() {
		return own, nil
	}

	out, err := exec.CommandContext(ctx, "ip", "-json", "-4", "route", "show", "table", "all").Output()
	var routes []struct{ Dst string }
	if err := errors.Join(err, json.Unmarshal(out, &routes)); err != nil {
		return netip.Prefix{}, fmt.Errorf("list the machine's routes: %w; choose a range with --address", err)
	}

	var taken []netip.Prefix
	for _, r := range routes {
		if p, err := netip.ParsePrefix(r.Dst); err == nil {
			taken = append(taken, p)
		} else if a, err := netip.ParseAddr(r.Dst); err == nil {
			taken = append(taken, netip.PrefixFrom(a, a.BitLen()))
		}
	}
	return freeAddress(taken)
}

// freeAddress avoids the default ranges of pods, services and Docker's first bridges.
func freeAddress(taken []netip.Prefix) (netip.Prefix, error) {
	const catchAllBits = 8 // a VPN routes everything with shorter prefixes
	for _, start := range [][2]byte{{192, 168}, {172, 29}, {10, 213}} {
		for third := byte(210); third < 250; third++ {
			p := netip.PrefixFrom(netip.AddrFrom4([4]byte{start[0], start[1], third, 1}), 24)
			if !slices.ContainsFunc(taken, func(other netip.Prefix) bool { return other.Bits() >= catchAllBits && other.Overlaps(p) }) {
				return p, nil
			}
		}
	}
	return netip.Prefix{}, errors.New("the machine has routes to all usual private ranges; choose an unused one with --address")
}

// checkBridge warns if nodes could not reach the server, because they would only fail to register, much later.
func (o *Options) checkBridge(ctx context.Context) {
	err := o.callFromBridge(ctx)
	if err == nil || ctx.Err() != nil {
		return
	}

	o.say("warning: nodes on %s cannot reach the server: %v", o.Bridge, err)
	o.say("  let the machine's firewall admit DNS and TCP port %d from %s", o.Port, o.Address.Masked())
	if sharedRange.Overlaps(o.Address) {
		o.say("  Tailscale drops all packets from %s; after 'pleiad devbox down', a new devbox gets another range", sharedRange)
	}
}

// plugScript takes the machine's network namespace, the bridge, the name of the bridge's port, and an address.
// The port has the highest MAC address, because a bridge takes over the lowest.
const plugScript = `ip link add name probe type veth peer name "$3" address fe:ff:ff:ff:ff:ff netns "$1"
nsenter --net="$1" ip link set dev "$3" master "$2" up
ip address add "$4" dev probe
ip link set dev probe up`

// callFromBridge connects to the server from a network namespace on the bridge, which ends with its thread.
func (o *Options) callFromBridge(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	machine, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer machine.Close()

	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // without an unlock, so that no other goroutine gets the thread
		result <- o.callFromNewNamespace(ctx, fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), machine.Fd()))
	}()
	return <-result
}

func (o *Options) callFromNewNamespace(ctx context.Context, machine string) error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create a network namespace: %w", err)
	}

	_, _, _, last := lxdhost.Config{Address: o.Address}.Ranges()
	port, address := "plprobe"+strconv.Itoa(os.Getpid()), netip.PrefixFrom(last, o.Address.Bits()).String()
	defer func() { _ = exec.CommandContext(context.WithoutCancel(ctx), "ip", "link", "delete", "probe").Run() }() // it may not exist

	if out, err := exec.CommandContext(ctx, "sh", "-ec", plugScript, "sh", machine, o.Bridge, port, address).CombinedOutput(); err != nil {
		return fmt.Errorf("connect a probe to the bridge: %w: %s", err, out)
	}

	conn, err := new(net.Dialer).DialContext(ctx, "tcp4", netip.AddrPortFrom(o.Address.Addr(), uint16(o.Port)).String())
	if err != nil {
		return err
	}
	return conn.Close()
}
