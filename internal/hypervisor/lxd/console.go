package lxd

import (
	"context"
	"io"
	"net/http"
	"sync"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

const consoleKept = 64 << 10 // bytes kept per console

// ConsoleTail implements hypervisor.Driver. LXD returns only what a running container has
// written since the last request, so the driver remembers the output. Until the VM stops,
// another controller that reads the same console consumes part of the output.
func (d *Driver) ConsoleTail(ctx context.Context, id string, limit int) (string, error) {
	var tail string
	err := d.call(ctx, "show the console of VM "+id, queryTimeout, func(ctx context.Context) error {
		inst, err := ours(ctx, d.api, id)
		if err != nil {
			return err
		}
		if inst.Type == typeMachine {
			text, err := readText(ctx, d.api, machineConsole(inst))
			tail = last(text, limit)
			return err
		}
		text, err := readText(ctx, d.api, lxdapi.Path("instances", inst.Name, "console"))
		if err != nil {
			return err
		}
		complete := inst.StatusCode == lxdapi.Stopped && text != "" // a stopped container returns all of its output
		tail = last(d.consoles.add(id, text, complete), limit)
		return nil
	})
	return tail, err
}

// machineConsole returns the path of a virtual machine's console output. Only Incus records
// it by itself.
func machineConsole(inst *lxdapi.Instance) string {
	if inst.Config[keyQEMU] == consoleToQEMULog {
		return lxdapi.Path("instances", inst.Name, "logs", "qemu.log")
	}
	return lxdapi.Path("instances", inst.Name, "console")
}

// consoles remembers the latest output of containers.
type consoles struct {
	mu     sync.Mutex
	output map[string]string // by VM ID
}

// add returns a VM's output including text. A complete text replaces the earlier output.
func (c *consoles) add(id, text string, complete bool) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !complete {
		text = c.output[id] + text
	}
	c.output[id] = last(text, consoleKept)
	return c.output[id]
}

func (c *consoles) forget(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.output, id)
}

// readText reads the end of a text file; it is empty if the host has none.
func readText(ctx context.Context, c *lxdapi.Client, path string) (string, error) {
	file, err := c.Open(ctx, path)
	if lxdapi.HasStatus(err, http.StatusInternalServerError, http.StatusNotFound) {
		return "", nil // LXD's answer if there is no new output, or no file
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	for text := ""; ; {
		more, err := io.ReadAll(io.LimitReader(file, consoleKept))
		if err != nil || len(more) == 0 {
			return text, err
		}
		text = last(text+string(more), consoleKept)
	}
}

func last(s string, n int) string { return s[max(0, len(s)-max(n, 0)):] }
