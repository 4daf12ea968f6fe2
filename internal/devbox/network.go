package devbox

import (
	"bytes"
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

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
)

// networkTimeout limits each look at the machine's network.
const networkTimeout = 20 * time.Second

// sharedRange is that of carriers. Tailscale drops its packets on all interfaces but its own.
var sharedRange = netip.MustParsePrefix("100.64.0.0/10")

// DefaultAddress is the usual address of the devbox's bridge, with the length of its prefix.
var DefaultAddress = netip.MustParsePrefix("100.64.10.1/24")

// chooseAddress returns the address that the daemon in a directory already has, or else one that works on this machine.
func chooseAddress(ctx context.Context, daemonDir string) (netip.Prefix, error) {
	if own := lxdhost.AddressOf(daemonDir); own.IsValid() {
		return own, nil
	}

	ctx, cancel := context.WithTimeout(ctx, networkTimeout)
	defer cancel()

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
	if isFree(DefaultAddress, taken) && !reservesSharedRange(ctx) {
		return DefaultAddress, nil
	}
	return freeAddress(taken)
}

// reservesSharedRange reports whether the machine has Tailscale, running or not, or a rule like Tailscale's.
func reservesSharedRange(ctx context.Context) bool {
	_, notInstalled := exec.LookPath("tailscaled")
	_, notRunning := net.InterfaceByName("tailscale0")
	rules, _ := exec.CommandContext(ctx, "nft", "list", "ruleset").Output() // starting the daemon reports a missing nft
	return notInstalled == nil || notRunning == nil || bytes.Contains(rules, []byte(sharedRange.String()))
}

func isFree(p netip.Prefix, taken []netip.Prefix) bool {
	const catchAllBits = 8 // a VPN routes everything with shorter prefixes
	return !slices.ContainsFunc(taken, func(other netip.Prefix) bool { return other.Bits() >= catchAllBits && other.Overlaps(p) })
}

// freeAddress avoids the default ranges of pods, services and Docker's first bridges.
func freeAddress(taken []netip.Prefix) (netip.Prefix, error) {
	for _, start := range [][2]byte{{192, 168}, {172, 29}, {10, 213}} {
		for third := byte(210); third < 250; third++ {
			p := netip.PrefixFrom(netip.AddrFrom4([4]byte{start[0], start[1], third, 1}), 24)
			if isFree(p, taken) {
				return p, nil
			}
		}
	}
	return netip.Prefix{}, errors.New("the machine has routes to all usual private ranges; choose an unused one with --address")
}

// checkBridge warns if nodes could not reach the server, because they would only fail to register, much later.
func (o *Options) checkBridge(ctx context.Context) {
	err := callFromBridge(ctx, o)
	if err == nil || ctx.Err() != nil {
		return
	}

	o.say("warning: nodes on %s cannot reach the server: %v", o.Bridge, err)
	o.say("  let the machine's firewall admit DNS and TCP port %d from %s", o.Port, o.Address.Masked())
	if sharedRange.Overlaps(o.Address) {
		o.say("  Tailscale drops all packets from %s; 'pleiad devbox down' deletes this devbox, and a new one gets another range", sharedRange)
	}
}

// plugScript takes the machine's network namespace, the bridge, the name of the bridge's port, and an address.
// The port has the highest MAC address, because a bridge takes over the lowest.
const plugScript = `ip link add name probe type veth peer name "$3" address fe:ff:ff:ff:ff:ff netns "$1"
nsenter --net="$1" ip link set dev "$3" master "$2" up
ip address add "$4" dev probe
ip link set dev probe up`

// callFromBridge connects to the server from a network namespace on the bridge, which ends with its thread.
func callFromBridge(ctx context.Context, o *Options) error {
	ctx, cancel := context.WithTimeout(ctx, networkTimeout)
	defer cancel()

	machine, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer machine.Close()

	result := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // without an unlock, so that no other goroutine gets the thread
		result <- callFromNewNamespace(ctx, o, fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), machine.Fd()))
	}()
	return <-result
}

func callFromNewNamespace(ctx context.Context, o *Options, machine string) error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create a network namespace: %w", err)
	}

	_, _, _, last := lxdhost.Config{Address: o.Address}.Ranges()
	port, address := "plprobe"+strconv.Itoa(os.Getpid()), netip.PrefixFrom(last, o.Address.Bits()).String()
	defer removeProbe(ctx)

	if out, err := exec.CommandContext(ctx, "sh", "-ec", plugScript, "sh", machine, o.Bridge, port, address).CombinedOutput(); err != nil {
		return fmt.Errorf("connect a probe to the bridge: %w: %s", err, out)
	}

	conn, err := new(net.Dialer).DialContext(ctx, "tcp4", netip.AddrPortFrom(o.Address.Addr(), uint16(o.Port)).String())
	if err != nil {
		return err
	}
	return conn.Close()
}

// removeProbe takes the probe off the bridge at once. The end of its namespace would do that only later.
func removeProbe(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), networkTimeout)
	defer cancel()
	_ = exec.CommandContext(ctx, "ip", "link", "delete", "probe").Run() // it may not exist
}
