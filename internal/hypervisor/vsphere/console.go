package vsphere

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Files in the directory of a VM.
const (
	consoleFile = "console.log"
	discFile    = "disc.iso"
)

// ConsoleTail implements hypervisor.Driver. It returns the serial output since the last start.
func (d *Driver) ConsoleTail(ctx context.Context, id string, limit int) (text string, err error) {
	err = d.call(ctx, "return the console of VM "+id, queryTimeout, func(ctx context.Context) error {
		v, err := d.findVM(ctx, id, withFiles)
		if err != nil || limit <= 0 {
			return err
		}
		text, err = v.consoleTail(ctx, int64(limit))
		if errors.Is(err, statusError(http.StatusNotFound)) {
			return nil // the VM has never run
		}
		return err
	})
	return text, err
}

func (v *instance) consoleTail(ctx context.Context, limit int64) (string, error) {
	res, err := v.openConsole(ctx, 0)
	if err == nil && res.ContentLength > max(limit, 64<<10) {
		res.Body.Close()
		res, err = v.openConsole(ctx, res.ContentLength-limit)
	}
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	// The file may have grown, and a server may ignore the range.
	var tail bytes.Buffer
	for err == nil {
		_, err = io.CopyN(&tail, res.Body, 32<<10)
		tail.Next(max(0, tail.Len()-int(limit)))
	}
	if err != io.EOF {
		return "", err
	}
	return tail.String(), nil
}

func (v *instance) openConsole(ctx context.Context, offset int64) (res *http.Response, err error) {
	if err := v.checkConnected(); err != nil {
		return nil, err
	}
	get := func(e endpoint) (*http.Response, error) {
		if offset > 0 {
			e.header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
		}
		return e.do(ctx, http.MethodGet, nil, 0)
	}
	files := files{v.host}
	res, err = get(files.endpoint(v.file(consoleFile)))
	if status, _ := errors.AsType[statusError](err); status < http.StatusInternalServerError || !v.host.vim.IsVC() || v.state.Runtime.Host == nil {
		return res, err
	}
	// vCenter asks any machine, but only the one that runs the VM can read the locked file.
	e, err := files.endpointOn(ctx, *v.state.Runtime.Host, v.file(consoleFile))
	if err != nil {
		return nil, err
	}
	return get(e)
}

// ConsoleTicket implements hypervisor.Screens. The ticket opens wss://HOST:PORT/ticket/TICKET.
func (d *Driver) ConsoleTicket(ctx context.Context, vmID string) (ticket model.ConsoleTicket, err error) {
	err = d.changeVM(ctx, "open the screen of", vmID, queryTimeout, basic, func(ctx context.Context, v *instance) error {
		t, err := v.api.AcquireTicket(ctx, string(types.VirtualMachineTicketTypeWebmks))
		if err == nil { // ESXi leaves out its own address
			ticket = model.ConsoleTicket{Host: cmp.Or(t.Host, d.vim.URL().Hostname()), Port: cmp.Or(int(t.Port), 443), Ticket: t.Ticket}
		}
		return err
	})
	return ticket, err
}

// AttachISO implements hypervisor.Discs.
func (d *Driver) AttachISO(ctx context.Context, vmID string, iso model.ISO, r io.Reader) error {
	return d.changeVM(ctx, "insert a disc into", vmID, copyTimeout, withConfig, func(ctx context.Context, v *instance) error {
		drive, err := v.eject(ctx)
		if err != nil {
			return err
		}
		files, file := files{d.host}, v.file(discFile)
		if err := files.endpoint(file).upload(ctx, http.MethodPut, "application/octet-stream", driverkit.Source(r), iso.Size); err != nil {
			cleanUp(ctx, func(ctx context.Context) error { return files.remove(ctx, file) })
			return err
		}
		drive.Connectable = &types.VirtualDeviceConnectInfo{StartConnected: true, Connected: v.power() == hypervisor.Running}
		return v.save(ctx, edit(v.devices().InsertIso(drive, file)))
	})
}

// DetachISO implements hypervisor.Discs.
func (d *Driver) DetachISO(ctx context.Context, vmID string) error {
	return d.changeVM(ctx, "eject the disc of", vmID, changeTimeout, withConfig, func(ctx context.Context, v *instance) error {
		_, err := v.eject(ctx)
		return err
	})
}

// eject deletes the disc and returns the empty drive.
func (v *instance) eject(ctx context.Context) (*types.VirtualCdrom, error) {
	drive, err := v.devices().FindCdrom("")
	if err != nil {
		return nil, err
	}
	if _, ok := drive.Backing.(*types.VirtualCdromIsoBackingInfo); ok {
		emptyDrive(&drive.VirtualDevice)
		if err := v.save(ctx, edit(drive)); err != nil {
			return nil, err
		}
	}
	return drive, files{v.host}.removeExisting(ctx, v.dir(), discFile)
}
