package sim

import (
	"context"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var (
	_ hypervisor.Discs   = (*driver)(nil)
	_ hypervisor.Screens = (*driver)(nil)
)

func (d *driver) AttachISO(ctx context.Context, vmID string, iso model.ISO, r io.Reader) error {
	n, err := io.Copy(io.Discard, r)
	if err != nil {
		return fmt.Errorf("read the disc: %w", err)
	}
	return d.host.onVM(ctx, "AttachISO", vmID, func(v *vm) { v.disc = fmt.Sprintf("%s (%d bytes)", iso.Name, n) })
}

func (d *driver) DetachISO(ctx context.Context, vmID string) error {
	return d.host.onVM(ctx, "DetachISO", vmID, func(v *vm) { v.disc = "" })
}

func (d *driver) ConsoleTicket(ctx context.Context, vmID string) (ticket model.ConsoleTicket, err error) {
	err = d.host.onVM(ctx, "ConsoleTicket", vmID, func(*vm) {
		ticket = model.ConsoleTicket{Host: d.host.Name, Port: 902, Ticket: "sim-" + vmID}
	})
	return ticket, err
}

// Disc returns the disc in a VM's drive, or an empty string.
func (h *Host) Disc(vmID string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if v := h.vms[vmID]; v != nil {
		return v.disc
	}
	return ""
}
