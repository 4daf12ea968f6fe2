// Package machine is the driver for an operator's own machines. Each is a host with one size and room for
// one node. Machines call the servers (package link), and package machined answers there.
//
// A tenant is root on the machine that runs its node, so the driver limits and validates all answers.
package machine

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	imageFormat     = "lxd-squashfs"
	settingFloating = "floating"
	// reconnectTime is how long a request waits for a machine to call, as it does after a restart of the server.
	reconnectTime = 15 * time.Second
)

// Connector has the connections of the machines that have called this server. The zero value is ready for use.
type Connector struct {
	uploads driverkit.Locks
	lines   switchboard
}

var _ interface {
	hypervisor.Connector
	hypervisor.Inspector
	hypervisor.Answerer
} = (*Connector)(nil)

// Describe implements hypervisor.Connector.
func (*Connector) Describe() hypervisor.Description {
	return hypervisor.Description{
		ImageFormats: []string{imageFormat},
		Unsupported:  unsupported,
		TrialCost:    "reboot the machine",
		Settings:     []model.HostSetting{{Key: settingFloating, Help: "false if the network does not let the machine take further addresses, as with most rented servers"}},
	}
}

// Answer implements hypervisor.Answerer.
func (c *Connector) Answer(ctx context.Context, m *model.Machine, conn net.Conn) error {
	client, err := link.NewClient(ctx, conn)
	if err != nil {
		return err
	}
	defer c.lines.add(&line{Client: client, machine: m})()
	select {
	case <-client.Closed():
	case <-ctx.Done():
	}
	return client.Close()
}

// Connect implements hypervisor.Connector. The address is the name of a machine.
func (c *Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	d, err := c.open(ctx, t)
	if err != nil {
		return nil, "", err
	}
	return d, d.fingerprint, nil
}

func (c *Connector) open(ctx context.Context, t hypervisor.Target) (*driver, error) {
	d := &driver{connector: c, host: driverkit.HostOf(t), fingerprint: t.Fingerprint}
	if text := t.Metadata[settingFloating]; text != "" {
		value, err := input.Rule{Type: input.TypeBool}.Read(text)
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "metadata: %s %v", settingFloating, err)
		}
		d.floating = value
	}
	l, err := d.line(ctx, 0, reconnectTime)
	if err != nil {
		return nil, err
	}
	d.fingerprint, d.identity = l.machine.Fingerprint, l.machine.ID
	return d, nil
}

// Inspect implements hypervisor.Inspector.
func (c *Connector) Inspect(ctx context.Context, t hypervisor.Target) (r model.HostReport, _ error) {
	d, err := c.open(ctx, t)
	if err != nil {
		return r, err
	}
	status, err := d.status(ctx)
	if err != nil {
		return r, err
	}
	r.Time = status.Time
	runtimes := model.Finding{Check: "software", Severity: model.SeverityOK, Message: fmt.Sprintf("%s has no container runtime of its own", status.Inventory.System)}
	if err := status.Inventory.CheckRuntimes(); err != nil {
		runtimes.Severity, runtimes.Message, runtimes.Action = model.SeverityError, model.AsError(err).Message, model.AsError(err).Action
	}
	r.Findings = append(r.Findings, runtimes)
	for _, n := range status.Inventory.Interfaces {
		r.Networks = append(r.Networks, model.HostNetwork{Name: n.Network(), Address: n.Address, Gateway: n.Gateway, DNS: status.DNS})
	}
	return r, nil
}
