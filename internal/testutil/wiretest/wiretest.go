// Package wiretest sends real packets between network namespaces, so that tests can see which
// ones a filter lets through. It needs root. Only -short skips the tests that use it.
package wiretest

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Namespace is the path of a network namespace.
type Namespace string

// Host is the namespace of the machine. It is not our own entry in /proc, because Do may move our
// main thread.
var Host = Of(os.Getppid())

// Of returns the namespace of a process.
func Of(pid int) Namespace { return Namespace(fmt.Sprintf("/proc/%d/ns/net", pid)) }

// New returns an empty namespace that lasts until the test ends.
func New(t *testing.T) Namespace {
	t.Helper()
	if testing.Short() {
		t.Skip("needs root")
	}
	var file *os.File
	Host.Do(t, func() (err error) {
		if err = unix.Unshare(unix.CLONE_NEWNET); err == nil {
			file, err = os.Open("/proc/thread-self/ns/net")
		}
		return err
	})
	t.Cleanup(func() { file.Close() })
	return Namespace(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), file.Fd()))
}

// Do calls f in the namespace. The sockets and processes that f creates stay there.
func (n Namespace) Do(t *testing.T, f func() error) {
	t.Helper()
	runtime.LockOSThread()
	err := n.enter()
	if err == nil {
		err = errors.Join(f(), Host.enter())
	}
	if err != nil {
		t.Fatal(err) // ends the thread too, because it is still locked
	}
	runtime.UnlockOSThread()
}

func (n Namespace) enter() error {
	file, err := os.Open(string(n))
	if err != nil {
		return err
	}
	defer file.Close()
	return unix.Setns(int(file.Fd()), unix.CLONE_NEWNET)
}

// Shell runs a script with this machine's programs, and returns its output.
func (n Namespace) Shell(t *testing.T, script string, args ...string) string {
	t.Helper()
	argv := append([]string{"--net=" + string(n), "timeout", "120", "sh", "-ec", script, "sh"}, args...)
	out, err := exec.Command("nsenter", argv...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", script, args, err, out)
	}
	return string(out)
}

// Plug connects a new namespace to a bridge in n. Its eth0 has the address, such as 100.64.0.2/24,
// and the bridge's end has the name port.
func (n Namespace) Plug(t *testing.T, bridge, port, address string) Namespace {
	t.Helper()
	other := New(t)
	n.Shell(t, `ip link add "$1" master "$2" up type veth peer eth0 netns "$3"`, port, bridge, string(other))
	other.Shell(t, `ip address add "$1" dev eth0; ip link set eth0 up`, address)
	return other
}

// Interface returns an interface of the namespace.
func (n Namespace) Interface(t *testing.T, name string) (found *net.Interface) {
	t.Helper()
	n.Do(t, func() (err error) {
		found, err = net.InterfaceByName(name)
		return err
	})
	return found
}

// Expect repeats an attempt, and fails the test unless it eventually succeeds (want is true) or
// never does. A slow machine cannot make either case fail.
func Expect(t *testing.T, what string, want bool, attempt func() bool) {
	t.Helper()
	attempts := 5
	if want {
		attempts = 3000
	}
	got, tick := false, time.Tick(20*time.Millisecond)
	for ; attempts > 0 && !got; attempts-- {
		if got = attempt(); !got {
			<-tick
		}
	}
	if got != want {
		t.Errorf("%s: got success %t, want %t", what, got, want)
	}
}

// Datagram is a UDP packet.
type Datagram struct {
	From, To Namespace
	// Source is an address of From. It is optional.
	Source, Destination string
	Port                int
}

// lastPort is the source port of the last datagram. Each gets its own, so that connection
// tracking does not apply an earlier verdict or translation to it.
var lastPort atomic.Int32

// Arrives sends the datagram once and reports whether it has arrived.
func (d Datagram) Arrives(t *testing.T) bool {
	t.Helper()
	// A process that a parallel test starts would keep the port in use for a moment.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	network := "udp4"
	if strings.Contains(d.Destination, ":") {
		network = "udp6"
	}
	var listener *net.UDPConn
	d.To.Do(t, func() (err error) {
		listener, err = net.ListenUDP(network, &net.UDPAddr{Port: d.Port})
		return err
	})
	defer listener.Close()
	source := &net.UDPAddr{IP: net.ParseIP(d.Source), Port: 10000 + int(lastPort.Add(1))%20000}
	d.From.Do(t, func() error {
		conn, err := net.DialUDP(network, source, &net.UDPAddr{IP: net.ParseIP(d.Destination), Port: d.Port})
		if err != nil {
			return err
		}
		if _, err = fmt.Fprintln(conn, source); errors.Is(err, unix.EPERM) {
			err = nil // the sender's own firewall has dropped it
		}
		return errors.Join(err, conn.Close(), listener.SetReadDeadline(time.Now().Add(20*time.Millisecond)))
	})
	for lines := bufio.NewScanner(listener); lines.Scan(); {
		if lines.Text() == source.String() {
			return true
		}
	}
	return false
}

// Expect checks whether such datagrams arrive.
func (d Datagram) Expect(t *testing.T, what string, want bool) {
	t.Helper()
	Expect(t, what, want, func() bool { return d.Arrives(t) })
}

// ExpectTakeover checks whether gratuitous ARP from eth0 in n makes a neighbor send the packets for
// an address there.
func (n Namespace) ExpectTakeover(t *testing.T, what string, want bool, neighbor Namespace, address string) {
	t.Helper()
	link, ip := n.Interface(t, "eth0"), netip.MustParseAddr(address).AsSlice()
	frame := slices.Concat(slices.Repeat([]byte{0xff}, 6), []byte(link.HardwareAddr),
		[]byte{8, 6, 0, 1, 8, 0, 6, 4, 0, 1}, []byte(link.HardwareAddr), ip, make([]byte, 6), ip)
	neighbor.Shell(t, `ip neighbour replace "$1" dev eth0 lladdr 02:00:00:00:00:00 nud stale`, address)
	defer neighbor.Shell(t, `ip neighbour flush to "$1"`, address)
	Expect(t, what, want, func() bool {
		n.Do(t, func() error {
			fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
			if err != nil {
				return err
			}
			return errors.Join(unix.Sendto(fd, frame, 0, &unix.SockaddrLinklayer{Ifindex: link.Index}), unix.Close(fd))
		})
		return strings.Contains(neighbor.Shell(t, `ip neighbour show to "$1"`, address), link.HardwareAddr.String())
	})
}

// ExpectForgery checks whether n can use foreign IP addresses and another MAC address toward a
// neighbor that has the address destination. It leaves n with all of them.
func (n Namespace) ExpectForgery(t *testing.T, want bool, neighbor Namespace, destination, foreign string) {
	t.Helper()
	// A permanent entry keeps the ARP filter from hiding a missing IP filter.
	const pin = `; ip neighbour replace "$1" dev eth0 lladdr "$2"`
	mac := neighbor.Interface(t, "eth0").HardwareAddr.String()
	honest := Datagram{From: n, To: neighbor, Destination: destination, Port: 9}
	honest.Expect(t, "send from its own address", true)
	n.ExpectTakeover(t, "announce a foreign address", want, neighbor, foreign)
	n.Shell(t, `ip address add "$3/32" dev eth0`+pin, destination, mac, foreign)
	forged := honest
	forged.Source = foreign
	forged.Expect(t, "send from a foreign address", want)
	const addIPv6 = `echo 0 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6; ip address replace "$3/64" dev eth0 nodad`
	forged.Source, forged.Destination = "2001:db8::bad", "2001:db8::1"
	neighbor.Shell(t, addIPv6, "", "", forged.Destination)
	n.Shell(t, addIPv6+pin, forged.Destination, mac, forged.Source)
	forged.Expect(t, "send from a foreign IPv6 address", want)
	n.Shell(t, `ip link set eth0 address 02:00:00:00:ba:d0`+pin, destination, mac)
	honest.Expect(t, "send from a foreign MAC address", want)
}
