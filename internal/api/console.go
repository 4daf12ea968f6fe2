package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
)

// Consoles is the service that connects terminals to VMs.
type Consoles interface {
	Attach(ctx context.Context, v *model.VM, t hypervisor.Terminal) error
}

const (
	consoleIdleTime = 30 * time.Minute
	// consoleRecheck is how long a console can outlast its user's permission.
	consoleRecheck = time.Second
)

// consoleInput is the input of a console.
type consoleInput struct {
	ID      string `path:"id"`
	Cols    uint16 `query:"cols" default:"80" minimum:"1"`
	Rows    uint16 `query:"rows" default:"24" minimum:"1"`
	Upgrade string `header:"Upgrade"`
}

func consoleRoutes(s *server) {
	o := vms.op("openConsole", "GET /v1/vms/{id}/console", "Open the console of a VM")
	o.Description += ` This is a WebSocket. Binary messages carry the terminal's bytes. The client sends the text {"cols":N,"rows":N} when its size changes.`
	o.DefaultStatus = http.StatusSwitchingProtocols
	schema := s.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.ConsoleMessage](), true, "")
	o.Responses = map[string]*huma.Response{"101": {
		Description: "The server's text messages.", Content: map[string]*huma.MediaType{"application/json": {Schema: schema}},
	}}
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.stream = true }), func(ctx context.Context, in *consoleInput) (*stream, error) {
		v, err := vms.get(ctx, s.objects, in.ID)
		if err == nil && !strings.EqualFold(in.Upgrade, "websocket") {
			err = model.Errorf(model.CodeInvalidOperation, "the console is a WebSocket").WithAction("open it on the web page")
		}
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &stream{func(c huma.Context) {
			r, w := humago.Unwrap(c)
			if conn, err := websocket.Accept(w, r, nil); err == nil { // otherwise Accept has answered
				(&console{server: s, request: r, conn: conn}).serve(ctx, v, model.ConsoleSize{Cols: in.Cols, Rows: in.Rows})
			}
		}}, nil
	})
}

// console is the connection to one user's terminal.
type console struct {
	server    *server
	request   *http.Request
	conn      *websocket.Conn
	helpers   sync.WaitGroup
	lastInput atomic.Int64 // Unix time
}

// serve runs the console, records its end, and tells the user the cause.
func (c *console) serve(ctx context.Context, v *model.VM, size model.ConsoleSize) {
	defer c.helpers.Wait()
	defer c.conn.Close(websocket.StatusNormalClosure, "")
	start := time.Now()
	err := c.attach(ctx, v, size)

	closing := *noteOf(ctx) // the end gets an audit entry of its own
	ctx = context.WithValue(ctx, noteKey{}, &closing)
	closing.entry.ID, closing.entry.Operation = "", "closeConsole"
	closing.entry.Detail = fmt.Sprintf("open for %s", time.Since(start).Round(time.Second))
	var cause *model.Error
	if err != nil && !errors.Is(err, errDisconnected) && !errors.Is(err, errStopping) && ctx.Err() == nil {
		cause = c.server.userError(ctx, err)
	}
	_ = c.server.audit(ctx, http.StatusOK) // it logs a failure, and there is nothing left to withhold
	if cause != nil {
		c.tell(model.ConsoleMessage{Error: cause})
	}
}

func (c *console) attach(ctx context.Context, v *model.VM, size model.ConsoleSize) error {
	limits, party := c.server.limits, policy.Party(noteOf(ctx).caller)
	if !limits.consoles.Acquire(party) {
		return model.Errorf(model.CodeTooManyRequests, "you already have the maximum of %d open consoles", limits.consoles.Max).WithAction("close one")
	}
	defer limits.consoles.Release(party)
	ctx, release := c.server.untilStopping(ctx)
	defer release()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)

	input, resized := make(chan []byte), make(chan model.ConsoleSize, 1)
	c.conn.SetReadLimit(MaxBody)
	c.lastInput.Store(limits.now().Unix())
	c.helpers.Go(func() { end(c.read(ctx, input, resized)) })
	c.helpers.Go(func() { end(every(ctx, consoleRecheck, c.check)) })
	c.helpers.Go(func() { end(every(ctx, keepAlive, func() error { return c.use(c.conn.Ping) })) })
	err := c.server.Consoles.Attach(ctx, v, hypervisor.Terminal{
		Input: input, Output: c, Size: size, Resized: resized,
		Opened: func(mode model.ConsoleMode) { c.tell(model.ConsoleMessage{Mode: mode}) },
	})
	return cmp.Or(context.Cause(ctx), err)
}

// every calls f at an interval until it fails or ctx ends.
func every(ctx context.Context, interval time.Duration, f func() error) (err error) {
	for ticks := time.Tick(interval); err == nil; {
		select {
		case <-ticks:
			err = f()
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return err
}

// check returns an error if the console must end. A replica that has lost the store would miss a
// revocation, so that ends it too.
func (c *console) check() error {
	if c.server.limits.now().Sub(time.Unix(c.lastInput.Load(), 0)) > consoleIdleTime {
		return model.Errorf(model.CodeStateError, "the console had no input for %.0f minutes", consoleIdleTime.Minutes()).WithAction("open it again")
	}
	if err := c.server.catchUp(c.request.Context(), route{}); err != nil {
		return err
	}
	_, err := reauthorize(c.server, c.request)
	return err
}

// read passes on the user's messages. It reads with the request's context, because canceling a
// read would close the connection before the user learns why.
func (c *console) read(ctx context.Context, input chan<- []byte, resized chan model.ConsoleSize) error {
	for {
		format, data, err := c.conn.Read(c.request.Context())
		if err != nil || ctx.Err() != nil {
			return errDisconnected
		}
		if format == websocket.MessageBinary {
			c.lastInput.Store(c.server.limits.now().Unix())
			select {
			case input <- data:
			case <-ctx.Done():
			}
			continue
		}
		var size model.ConsoleSize
		if json.Unmarshal(data, &size) != nil {
			return model.Errorf(model.CodeInvalidJSON, `a text message must have the form {"cols":N,"rows":N}`)
		}
		select {
		case <-resized: // only the latest size matters
		default:
		}
		resized <- size
	}
}

// use calls a function that sends something, with a deadline.
func (c *console) use(send func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(c.request.Context(), stallTimeout)
	defer cancel()
	if send(ctx) != nil {
		return errDisconnected
	}
	return nil
}

func (c *console) Write(p []byte) (int, error) {
	return len(p), c.use(func(ctx context.Context) error { return c.conn.Write(ctx, websocket.MessageBinary, p) })
}

func (c *console) tell(m model.ConsoleMessage) {
	_ = c.use(func(ctx context.Context) error { return wsjson.Write(ctx, c.conn, m) }) // read notices a lost connection
}
