package vms

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	logWindow   = 32 << 10
	logInterval = 2 * time.Second
)

// Consoles connects users to the consoles of VMs. Any replica can do that.
type Consoles struct {
	Store    store.Reader
	Sessions *hosts.Sessions
}

// Attach connects a terminal to a VM until the VM hangs up or ctx ends. If the host has no
// interactive console, the terminal shows what the VM prints.
func (c Consoles) Attach(ctx context.Context, v *model.VM, t hypervisor.Terminal) error {
	if h, err := store.Hosts.Get(c.Store, v.HostID); err == nil && !h.Facts.Supports(model.CapabilityConsoles) {
		return h.Require(model.CapabilityConsoles)
	}
	return c.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		found, err := d.VM(ctx, v.Instance())
		if err != nil && !errors.Is(err, hypervisor.ErrNotFound) {
			return err
		}
		if found.Power != hypervisor.Running {
			return model.Errorf(model.CodeInvalidVMState, "VM %s is not running", v.Name).WithAction("open the console when it has started")
		}
		if consoles, ok := d.(hypervisor.Consoles); ok {
			return consoles.Console(ctx, v.Instance(), t)
		}
		return followLog(ctx, d, v.Instance(), t)
	})
}

func followLog(ctx context.Context, d hypervisor.Driver, id string, t hypervisor.Terminal) error {
	t.Opened(model.ConsoleLog)
	shown := ""
	for due := time.After(0); ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-t.Input:
		case <-due:
			tail, err := d.ConsoleTail(ctx, id, logWindow)
			if err == nil && tail != shown {
				_, err = io.WriteString(t.Output, unseen(shown, tail))
			}
			if err != nil {
				return err
			}
			shown, due = tail, time.After(logInterval)
		}
	}
}

// unseen returns what follows the overlap of two successive tails of a log.
func unseen(shown, tail string) string {
	for !strings.HasPrefix(tail, shown) {
		shown = shown[1:]
	}
	return tail[len(shown):]
}
