package endpoint

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// The target's program listens only on the inner endpoint, as Spark's master does.
func TestRulesLeadToTheChosenTarget(t *testing.T) {
	own, other := netip.MustParseAddr("203.0.113.2"), netip.MustParseAddr("203.0.113.3")
	inner := model.InnerEndpoint.String() + ":7077"
	load := func(n wiretest.Namespace, rules string) { n.Shell(t, `echo "$1" | nft --file -`, rules) }

	network := wiretest.New(t)
	network.Shell(t, "ip link add yard up type bridge")
	node, target := network.Plug(t, "yard", "node", own.String()+"/24"), network.Plug(t, "yard", "target", other.String()+"/24")
	node.Shell(t, "ip link set lo up; ip address add 198.51.100.2/24 dev eth0; ip route add default via 198.51.100.1")
	target.Shell(t, "ip link set lo up; ip address add $1/32 dev eth0", model.InnerEndpoint.String())
	load(target, rules(other, netip.Addr{}, []string{"7077"}))

	var listener net.Listener
	target.Do(t, func() (err error) {
		listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp", inner)
		return err
	})
	defer func() { _ = listener.Close() }()
	dial := func(from wiretest.Namespace) (conn net.Conn, err error) {
		from.Do(t, func() error {
			conn, err = (&net.Dialer{Timeout: time.Minute}).DialContext(t.Context(), "tcp", inner)
			return nil
		})
		return conn, err
	}

	connect := func(from wiretest.Namespace, source netip.Addr) net.Conn {
		t.Helper()
		conn, err := dial(from)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })

		accepted, err := listener.Accept()
		if err != nil || accepted.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap() != source {
			t.Fatalf("got %v and error %v, want a connection from %s", accepted, err, source)
		}
		t.Cleanup(func() { _ = accepted.Close() })

		return conn
	}

	load(node, rules(own, other, nil))
	connect(target, other)
	conn := connect(node, own)

	load(node, rules(own, netip.Addr{}, nil))
	_, err := io.WriteString(conn, "query")
	if err == nil {
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got error %v on a connection to the former target, want a reset", err)
	}
	if _, err := dial(node); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got error %v while no target serves, want a refusal", err)
	}
}
