package trials

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	//go:embed scripts/listen.sh
	listenScript string
	//go:embed scripts/call.sh
	callScript string
)

const (
	// port is that of Kubernetes' API, which a firewall is most likely to allow.
	port = "6443"
	// dialTimeout allows for a cloud whose new route takes some seconds.
	dialTimeout = 15 * time.Second
	// forwardTimeout allows for a cloud's router, which refuses connections until it has its new rule.
	forwardTimeout = time.Minute
)

var errStranger = errors.New("another machine has answered")

// reachFloating connects to the node's floating address. A server needs no route to its nodes, so if that fails,
// it is enough that the node reaches the server from that address.
func (p *pass) reachFloating(ctx context.Context) (outcome, error) {
	address := p.trial.Floating
	switch {
	case address == "" && len(p.host.Facts.ForwardedAddresses) > 0:
		return p.reachForwarded(ctx)
	case address == "":
		return passed("not tried: the host has no " + model.CapabilityFloatingAddresses.Title()), nil
	}

	listen := script("listen", "Take the floating address", listenScript, p.node.Networks[0].IPAddress, address, port, p.trial.ID)
	call := script("call", "Connect to the server from the floating address", callScript,
		append([]string{address}, p.URLs(p.node.ID)...)...)

	if told, err := nodes.Plans.Get(p.Store, p.node.ID); err != nil || told.Steps[0].ID != call.ID {
		result, err := p.run(ctx, listen)
		if result == nil {
			return waiting("the node takes " + address), err
		}
		if err := p.route(ctx, address); err != nil {
			return failed(p.Explain(err)), nil
		}

		switch err := p.greet(ctx, address, address, result.Output); {
		case err == nil:
			return passed("the server has reached the node at " + address), nil
		case errors.Is(err, errStranger):
			return failed(model.Errorf(model.CodeInvalidNetworkConfig, "another machine answers at %s", address).
				WithAction("give the subnet a range that nothing else uses, with 'pleiad subnet update SUBNET --range START-END'")), nil
		}
	}

	result, err := p.run(ctx, call)
	if cause, ok := errors.AsType[*model.Error](err); ok && cause.Code == model.CodeNodeStepFailed {
		err = cause.WithAction("let the network carry a second address of a VM, %s, or no cluster's endpoint will work; see /manual/hosts/networks on the server", address)
	}
	if result == nil {
		return waiting("the server cannot connect to " + address + "; trying the other direction"), err
	}

	done := passed("the node has reached the server from " + address)
	done.problem = errNoRoute(address)

	return done, nil
}

// reachForwarded borrows an address that no cluster has. The deletion of the node gives it back.
func (p *pass) reachForwarded(ctx context.Context) (outcome, error) {
	own := p.node.Networks[0].IPAddress
	result, err := p.run(ctx, script("listen", "Listen for the forwarded address", listenScript, own, own, port, p.trial.ID))
	if result == nil {
		return waiting("the node begins to listen"), err
	}

	address := ledger.FreeForwarded(p.Store, p.host)
	if address == "" {
		return passed("not tried: clusters have all addresses that the host forwards"), nil
	}
	if err := p.route(ctx, address); err != nil {
		return failed(p.Explain(err)), nil
	}

	switch err := p.greet(ctx, address, own, result.Output); {
	case err == nil:
		return passed("the server has reached the node at " + address), nil
	case p.age < forwardTimeout:
		return waiting("the server cannot connect to " + address + " yet"), nil
	}

	done := passed("the host has accepted the order to forward " + address)
	done.problem = errNoRoute(address)

	return done, nil
}

func errNoRoute(address string) *model.Error {
	return model.Errorf(model.CodeInvalidNetworkConfig, "the server cannot connect to port %s of %s", port, address).
		WithAction("the server does not need that, but check that users have a route to it, and that firewalls admit them")
}

// route tells a host whose network carries no VRRP where the address is.
func (p *pass) route(ctx context.Context, address string) error {
	if address == p.trial.Floating && !p.node.Networks[0].Routed {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, hosts.Timeout)
	defer cancel()

	return p.VMs.Sessions.Do(ctx, p.host.ID, func(d hypervisor.Driver) error {
		router, ok := d.(hypervisor.Router)
		if !ok {
			return model.Errorf(model.CodeUnsupported, "the driver of host %s cannot route addresses, although its facts say so", p.host.Title())
		}

		return router.RouteFloating(ctx, p.node.Instance(), netip.MustParseAddr(address))
	})
}

// greet connects to an address if the node says that it listens where the packets arrive, and expects the trial's id.
func (p *pass) greet(ctx context.Context, address, arrivesAt, listensAt string) error {
	if strings.TrimSpace(listensAt) != net.JoinHostPort(arrivesAt, port) {
		return fmt.Errorf("the node does not listen at %s", arrivesAt)
	}

	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	conn, err := p.Dial(ctx, "tcp", net.JoinHostPort(address, port))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()

	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}

	answer, err := io.ReadAll(io.LimitReader(conn, int64(len(p.trial.ID))))
	if len(answer) > 0 && string(answer) != p.trial.ID {
		return errStranger
	}
	if len(answer) == 0 {
		return errors.Join(io.ErrUnexpectedEOF, err)
	}

	return nil
}
