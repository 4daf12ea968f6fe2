package sim

import (
	"context"
	"io"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Usage implements hypervisor.Meters.
func (d *driver) Usage(ctx context.Context) (map[string]hypervisor.Usage, error) {
	all, load := map[string]hypervisor.Usage{}, d.host.fleet.Load
	if load == nil {
		load = func(s hypervisor.VMSpec) hypervisor.Usage {
			return hypervisor.Usage{MilliCPU: s.Resources.MilliCPU / 2, Memory: s.Resources.Memory / 2, Disk: s.Resources.Disk / 2}
		}
	}
	return all, d.host.call(ctx, "Usage", "", func() error {
		for id, v := range d.host.vms {
			if v.power == hypervisor.Running {
				all[id] = load(v.spec)
			}
		}
		return nil
	})
}

// Console implements hypervisor.Consoles. It shows a prompt and echoes the input until Ctrl-D.
func (d *driver) Console(ctx context.Context, id string, t hypervisor.Terminal) error {
	var prompt string
	if err := d.host.onVM(ctx, "Console", id, func(v *vm) { prompt = "root@" + v.spec.Name + ":~# " }); err != nil {
		return err
	}
	t.Opened(model.ConsoleShell)
	echo := strings.NewReplacer("\r", "\r\n"+prompt, "\x7f", "\b \b")
	for text := prompt; !strings.Contains(text, "\x04"); {
		if _, err := io.WriteString(t.Output, text); err != nil {
			return err
		}
		select {
		case typed := <-t.Input:
			text = echo.Replace(string(typed))
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
