package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/node/wire"
)

const (
	// maxNewCalls is the number of calls that can wait for the agent to answer. Later ones time out.
	maxNewCalls = 64
	// hangUpGrace is how long a controller has to read the rest of a call and to close it.
	hangUpGrace = time.Minute
)

// answerCalls serves the calls that the node's links announce, until ctx ends.
func answerCalls(ctx context.Context, c *Client, log *slog.Logger) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case next := <-c.calls:
			running.Go(func() {
				conn, err := c.connectFor(ctx, next)
				if err != nil {
					log.Warn("cannot answer a controller's call", "error", err)
					return
				}
				serveCall(ctx, call.NewConn(conn), c.dial)
			})
		}
	}
}

func (c *Client) connectFor(ctx context.Context, announced wire.Call) (_ io.ReadWriteCloser, failures error) {
	for _, base := range announced.URLs {
		if !strings.HasPrefix(base, "https://") {
			continue
		}
		conn, err := c.upgrade(ctx, strings.TrimSuffix(base, "/")+wire.PathCall+url.PathEscape(announced.ID), wire.CallProtocol)
		if err == nil {
			return conn, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, errors.Join(errors.New("no controller has accepted the connection"), failures)
}

// callee is what a call is connected to: a program or an address.
type callee interface {
	// take passes on a frame from the controller.
	take(call.Frame)
	// serve sends the output to the controller until it ends, or ctx does.
	serve(ctx context.Context, conn *call.Conn) call.End
}

func serveCall(ctx context.Context, conn *call.Conn, dial DialFunc) {
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	if first, err := conn.Receive(); err == nil && first.Request != nil {
		ServeRequest(ctx, conn, *first.Request, dial)
	}
}

// ServeRequest carries out the request that a call has started with, and closes the connection. It stops
// the program if ctx ends or the controller hangs up.
func ServeRequest(ctx context.Context, conn *call.Conn, r call.Request, dial DialFunc) {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer conn.Close()
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	defer context.AfterFunc(ctx, conn.Close)()

	to := newCallee(ctx, r, dial)
	helpers.Go(func() { // the other helper waits while a program does not read its input
		defer hangUp()
		select {
		case <-conn.Lost():
		case <-ctx.Done():
		}
	})
	helpers.Go(func() {
		defer hangUp()
		for f, err := conn.Receive(); err == nil; f, err = conn.Receive() {
			to.take(f)
		}
	})
	if conn.Send(call.Frame{End: new(to.serve(ctx, conn))}) != nil {
		return
	}
	// Closing with unread input would reset the connection, and the controller could lose the last output.
	select {
	case <-ctx.Done():
	case <-time.After(hangUpGrace):
	}
}

func newCallee(ctx context.Context, r call.Request, dial DialFunc) callee {
	if len(r.Argv) > 0 {
		p, err := startProgram(r)
		if err != nil {
			return absentCallee{err}
		}
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	network := "tcp"
	if path.IsAbs(r.Address) {
		network, dial = "unix", new(net.Dialer).DialContext
	}
	conn, err := dial(ctx, network, r.Address)
	if err != nil {
		return absentCallee{err}
	}
	return remoteAddress{conn}
}

// absentCallee is a program that did not start, or an address that did not answer.
type absentCallee struct{ cause error }

func (absentCallee) take(call.Frame) {}

func (a absentCallee) serve(context.Context, *call.Conn) call.End {
	return call.End{Failure: a.cause.Error()}
}

// remoteAddress is a connection that the node has made for a controller.
type remoteAddress struct{ io.ReadWriteCloser }

// take leaves it to serve to notice a failure.
func (a remoteAddress) take(f call.Frame) {
	if half, ok := a.ReadWriteCloser.(interface{ CloseWrite() error }); ok && f.EOF {
		_ = half.CloseWrite()
		return
	}
	_, _ = a.Write(f.Data)
}

func (a remoteAddress) serve(ctx context.Context, conn *call.Conn) call.End {
	disconnect := func() { _ = a.Close() }
	defer disconnect()
	defer context.AfterFunc(ctx, disconnect)()
	buffer := make([]byte, call.MaxData)
	for {
		n, err := a.Read(buffer)
		if n > 0 && conn.Send(call.Frame{Data: buffer[:n]}) != nil || err != nil {
			return call.End{}
		}
	}
}
