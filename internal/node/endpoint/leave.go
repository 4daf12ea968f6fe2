package endpoint

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	dialTimeout = 3 * time.Second
	// hangUpTime is how soon a load balancer without a working target closes a connection that it has accepted.
	hangUpTime = time.Second
)

// CheckLeft returns why the users' endpoint does not serve without this node yet, or nil. What the node cannot
// find out is no reason, because it need not resolve that name, or have a route to it.
func (n Node) CheckLeft(ctx context.Context) error {
	var e plan.Endpoint
	if err := n.read(plan.EndpointFile, &e); err != nil {
		return err
	}

	if state := n.State(); state != nil && !state.Dropped {
		return fmt.Errorf("the load balancer of %s has not noticed yet that %s no longer serves", e.Host, e.Own)
	}

	ctx, cancel := context.WithTimeout(ctx, 2*dialTimeout)
	defer cancel()

	resolved, _ := net.DefaultResolver.LookupNetIP(ctx, "ip4", e.Host)
	if slices.ContainsFunc(resolved, func(a netip.Addr) bool { return a.Unmap() == e.Own }) {
		return fmt.Errorf("%s still resolves to %s; point it to the targets that serve, which 'pleiad cluster show CLUSTER' lists", e.Host, e.Own)
	}

	if address := net.JoinHostPort(e.Host, strconv.Itoa(e.Port)); turnsAway(ctx, address) {
		return fmt.Errorf("nothing serves at %s without %s; give it the targets that 'pleiad cluster show CLUSTER' lists", address, e.Own)
	}

	return nil
}

// turnsAway reports whether an address refuses a connection, or closes it before the client has said anything.
func turnsAway(ctx context.Context, address string) bool {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp4", address)
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED)
	}
	defer func() { _ = conn.Close() }() // nothing was written

	_ = conn.SetReadDeadline(time.Now().Add(hangUpTime)) // if it fails, so does the read
	_, err = conn.Read(make([]byte, 1))

	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
}
