package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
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

// TerminalQuery is the part of a request that all consoles have. Huma reads only exported types.
type TerminalQuery struct {
	Cols    int32  `query:"cols" default:"80" minimum:"1"`
	Rows    int32  `query:"rows" default:"24" minimum:"1"`
	Upgrade string `header:"Upgrade"`
}

// size is at most what a terminal can have.
func (q TerminalQuery) size() model.ConsoleSize {
	return model.ConsoleSize{Cols: uint16(min(q.Cols, math.MaxUint16)), Rows: uint16(min(q.Rows, math.MaxUint16))}
}

// consoleInput is the input of a VM's console.
type consoleInput struct {
	ID string `path:"id"`
	TerminalQuery
}

func consoleRoutes(s *server) {
	o := consoleOperation(s, vms.op("openConsole", "GET /v1/vms/{id}/console", "Open the console of a VM"))
	huma.Register(s.huma, o, func(ctx context.Context, in *consoleInput) (*stream, error) {
		v, err := vms.get(ctx, s.objects, in.ID)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return openConsole(ctx, s, in.TerminalQuery, "closeConsole", func(ctx context.Context, _ *console, t hypervisor.Terminal) error {
			return s.Consoles.Attach(ctx, v, t)
		})
	})
}

// consoleOperation describes an operation as the WebSocket of a console.
func consoleOperation(s *server, o huma.Operation) huma.Operation {
	o.Description += ` This is a WebSocket. Binary messages carry the terminal's bytes. The client sends the text {"cols":N,"rows":N} when its size changes.`
	o.DefaultStatus = http.StatusSwitchingProtocols
	schema := s.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.ConsoleMessage](), true, "")
	o.Responses = map[string]*huma.Response{"101": {
		Description: "The server's text messages.", Content: map[string]*huma.MediaType{"application/json": {Schema: schema}},
	}}
	return withRoute(o, func(rt *route) { rt.stream = true })
}

// attachFunc connects a terminal to something until that hangs up or ctx ends.
type attachFunc func(context.Context, *console, hypervisor.Terminal) error

// openConsole returns the answer that serves a console. closing is the operation of its end in the audit log.
func openConsole(ctx context.Context, s *server, q TerminalQuery, closing string, attach attachFunc) (*stream, error) {
	if !strings.EqualFold(q.Upgrade, "websocket") {
		err := model.Errorf(model.CodeInvalidOperation, "the console is a WebSocket").WithAction("open it on the web page")
		return nil, httpError{s.userError(ctx, err)}
	}
	return &stream{func(c huma.Context) {
		r, w := humago.Unwrap(c)
		if conn, err := websocket.Accept(w, r, nil); err == nil { // otherwise Accept has answered
			(&console{server: s, request: r, conn: conn, size: q.size()}).serve(ctx, closing, attach)
		}
	}}, nil
}

// console is the connection to one user's terminal.
type console struct {
	server    *server
	request   *http.Request
	conn      *websocket.Conn
	size      model.ConsoleSize // at the start
	helpers   sync.WaitGroup
	lastInput atomic.Int64 // Unix time
	// unattended is set for a command that nobody types into, and which is therefore never idle.
	unattended atomic.Bool
	// exitCode is set once a node's shell has ended.
	exitCode *int
}

// serve runs the console, records its end, and tells the user the cause.
func (c *console) serve(ctx context.Context, operation string, attach attachFunc) {
	defer c.helpers.Wait()
	defer c.conn.Close(websocket.StatusNormalClosure, "")
	start := time.Now()
	closing := *noteOf(ctx) // the end gets an audit entry of its own
	err := c.attach(ctx, attach)

	ctx = context.WithValue(ctx, noteKey{}, &closing)
	closing.entry.ID, closing.entry.Operation = "", operation
	closing.entry.Detail = strings.TrimPrefix(fmt.Sprintf("%s, open for %s", closing.entry.Detail, time.Since(start).Round(time.Second)), ", ")
	if c.exitCode != nil {
		closing.entry.Detail += fmt.Sprintf(", exit code %d", *c.exitCode)
	}
	var cause *model.Error
	if err != nil && !errors.Is(err, errDisconnected) && !errors.Is(err, errStopping) && ctx.Err() == nil {
		cause = c.server.userError(ctx, err)
	}
	_ = c.server.audit(ctx, http.StatusOK) // it logs a failure, and there is nothing left to withhold
	if cause != nil || c.exitCode != nil {
		c.tell(model.ConsoleMessage{Error: cause, ExitCode: c.exitCode})
	}
}

func (c *console) attach(ctx context.Context, attach attachFunc) error {
	limits := c.server.limits
	leave, err := limits.admitConsole(noteOf(ctx))
	if err != nil {
		return err
	}
	defer leave()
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
	err = attach(ctx, c, hypervisor.Terminal{
		Input: input, Output: c, Size: c.size, Resized: resized,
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

// check returns an error if the console must end.
func (c *console) check() error {
	if idle := c.server.limits.now().Sub(time.Unix(c.lastInput.Load(), 0)); idle > consoleIdleTime && !c.unattended.Load() {
		return model.Errorf(model.CodeStateError, "the console had no input for %.0f minutes", consoleIdleTime.Minutes()).WithAction("open it again")
	}
	return stillAllowed(c.server, c.request)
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

func (c *console) send(m model.ConsoleMessage) error {
	return c.use(func(ctx context.Context) error { return wsjson.Write(ctx, c.conn, m) })
}

func (c *console) tell(m model.ConsoleMessage) {
	_ = c.send(m) // read notices a lost connection
}
