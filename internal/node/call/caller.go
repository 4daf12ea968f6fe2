package call

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// Run sends a request, and passes on input and output until the program has ended. input may be nil.
// Run closes the connection.
func (c *Conn) Run(ctx context.Context, r Request, input <-chan Frame, output func(Frame) error) (End, error) {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	running, stop := context.WithCancel(ctx)
	defer stop()
	helpers.Go(func() {
		<-running.Done()
		c.Close()
	})
	helpers.Go(func() { c.sendAll(running, Frame{Request: &r}, input) })
	for {
		f, err := c.Receive()
		switch {
		case ctx.Err() != nil:
			return End{}, context.Cause(ctx)
		case err != nil:
			return End{}, err
		case f.End != nil:
			return *f.End, nil
		}
		if err := output(f); err != nil {
			return End{}, err
		}
	}
}

// sendAll leaves it to Receive to report a lost connection.
func (c *Conn) sendAll(ctx context.Context, next Frame, input <-chan Frame) {
	for c.Send(next) == nil {
		select {
		case next = <-input:
		case <-ctx.Done():
			return
		}
	}
}

// Tunnel returns a connection that the node makes to an address. If that fails, the first Read says
// why. The connection ignores deadlines, and closing it ends the call.
func (c *Conn) Tunnel(address string) (net.Conn, error) {
	if err := c.Send(Frame{Request: &Request{Address: address}}); err != nil {
		c.Close()
		return nil, err
	}
	return &tunnel{call: c}, nil
}

type tunnel struct {
	call   *Conn
	unread []byte
}

func (t *tunnel) Read(p []byte) (int, error) {
	for len(t.unread) == 0 {
		f, err := t.call.Receive()
		switch {
		case err != nil:
			return 0, err
		case f.End != nil && f.End.Failure != "":
			return 0, errors.New(f.End.Failure)
		case f.End != nil:
			return 0, io.EOF
		}
		t.unread = f.Data
	}
	n := copy(p, t.unread)
	t.unread = t.unread[n:]
	return n, nil
}

func (t *tunnel) Write(p []byte) (int, error) {
	if err := t.call.Send(Frame{Data: p}); err != nil {
		return 0, err
	}
	return len(p), nil
}

// CloseWrite tells the other end that no more data follows.
func (t *tunnel) CloseWrite() error { return t.call.Send(Frame{EOF: true}) }

func (t *tunnel) Close() error {
	t.call.Close()
	return nil
}

func (*tunnel) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (*tunnel) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (*tunnel) SetDeadline(time.Time) error      { return nil }
func (*tunnel) SetReadDeadline(time.Time) error  { return nil }
func (*tunnel) SetWriteDeadline(time.Time) error { return nil }
