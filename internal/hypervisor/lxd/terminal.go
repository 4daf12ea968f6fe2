package lxd

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

const loginShell = "[ -x /bin/bash ] && exec /bin/bash -l; exec /bin/sh -l"

// terminal is an interactive operation. LXD kills its shell when control is cut off.
type terminal struct {
	mode          model.ConsoleMode
	operation     lxdapi.Operation
	data, control *websocket.Conn
}

// Console implements hypervisor.Consoles. A container gets a root shell, because its images have
// no passwords. A virtual machine may not run LXD's agent, so it gets its serial port.
func (d *Driver) Console(ctx context.Context, id string, user hypervisor.Terminal) error {
	var t terminal
	err := d.call(ctx, "open the console of VM "+id, queryTimeout, func(ctx context.Context) error { return t.open(ctx, d.api, id, user.Size) })
	if err != nil {
		return err
	}
	user.Opened(t.mode)
	if t.relay(ctx, user) || ctx.Err() != nil {
		return ctx.Err()
	}
	return d.call(ctx, "run the console of VM "+id, queryTimeout, func(ctx context.Context) error {
		_, err := d.api.Wait(ctx, t.operation.ID) // says why there was no output, such as a missing shell
		return err
	})
}

func (t *terminal) open(ctx context.Context, c *lxdapi.Client, id string, size model.ConsoleSize) error {
	inst, err := ours(ctx, c, id)
	if err != nil {
		return err
	}
	endpoint, body := "exec", map[string]any{
		"command": []string{"/bin/sh", "-c", loginShell}, "environment": map[string]string{"TERM": "xterm-256color"},
		"interactive": true, "wait-for-websocket": true,
	}
	if t.mode = model.ConsoleShell; inst.Type == typeMachine {
		t.mode, endpoint, body = model.ConsoleSerial, "console", map[string]any{"type": "console"}
	}
	body["width"], body["height"] = size.Cols, size.Rows
	if t.operation, err = c.Start(ctx, http.MethodPost, lxdapi.Path("instances", inst.Name, endpoint), body); err != nil {
		return err
	}
	if t.control, err = c.Socket(ctx, t.operation, "control"); err != nil {
		return err
	}
	if t.data, err = c.Socket(ctx, t.operation, "0"); err != nil {
		_ = t.control.CloseNow()
	}
	return err
}

// relay copies in both directions until either side ends. It reports whether there was any output.
func (t *terminal) relay(ctx context.Context, user hypervisor.Terminal) (printed bool) {
	defer t.data.CloseNow()
	defer t.control.CloseNow()
	var sender sync.WaitGroup
	defer sender.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sender.Go(func() { t.send(ctx, user) })
	t.control.CloseRead(ctx) // answers pings
	t.data.SetReadLimit(1 << 20)
	for {
		format, output, err := t.data.Read(ctx)
		if err != nil || format == websocket.MessageText { // LXD marks the end with a text
			return printed
		}
		if _, err := user.Output.Write(output); err != nil {
			return true
		}
		printed = true
	}
}

func (t *terminal) send(ctx context.Context, user hypervisor.Terminal) {
	for err := ctx.Err(); err == nil; {
		select {
		case typed := <-user.Input:
			err = t.data.Write(ctx, websocket.MessageBinary, typed)
		case size := <-user.Resized:
			err = wsjson.Write(ctx, t.control, map[string]any{
				"command": "window-resize", "args": map[string]string{"width": fmt.Sprint(size.Cols), "height": fmt.Sprint(size.Rows)},
			})
		case <-ctx.Done():
			return
		}
	}
}
