package node

import (
	"bytes"
	"crypto/tls"
	"net"
	"sync"
	"testing"
	"testing/synctest"
)

// bufferedPipe is like net.Pipe, but a write does not wait for the reader, as in TCP. Otherwise closing
// a TLS connection waits for a deadline while net/http holds a mutex. The clock of a synctest bubble
// stops as long as a goroutine waits for a mutex, so that deadline would never come.
func bufferedPipe() (here, there net.Conn) {
	hereIn, thereOut := net.Pipe()
	thereIn, hereOut := net.Pipe()
	return newBufferedConn(hereIn, hereOut), newBufferedConn(thereIn, thereOut)
}

// bufferedConn reads from the embedded connection, and writes to another one in the background.
type bufferedConn struct {
	net.Conn
	writes chan []byte
	closed chan struct{}
	once   sync.Once
}

func newBufferedConn(in, out net.Conn) *bufferedConn {
	c := &bufferedConn{Conn: in, writes: make(chan []byte, 64), closed: make(chan struct{})}
	go c.deliver(out)
	return c
}

// deliver returns when c is closed, and the other end has read everything or is closed too.
func (c *bufferedConn) deliver(out net.Conn) {
	defer func() { _ = out.Close() }()
	for {
		select {
		case p := <-c.writes:
			_, _ = out.Write(p) // the writer learns of a closed end when it reads
		case <-c.closed:
			if len(c.writes) == 0 {
				return
			}
		}
	}
}

func (c *bufferedConn) Write(p []byte) (int, error) {
	select {
	case <-c.closed:
		return 0, net.ErrClosed
	default:
		c.writes <- bytes.Clone(p)
		return len(p), nil
	}
}

func (c *bufferedConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

func TestBufferedPipeClosesWithoutAReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := bufferedPipe()
		defer func() { _ = there.Close() }()
		config := newAuthority(t).serverTLS(t)
		config.SessionTicketsDisabled = true
		go func() { _ = tls.Server(there, config).HandshakeContext(t.Context()) }() // the client reports a failure
		conn := tls.Client(here, &tls.Config{InsecureSkipVerify: true})
		if err := conn.HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := conn.Close(); err != nil {
			t.Errorf("got %v, want the connection closed at once", err)
		}
	})
}
