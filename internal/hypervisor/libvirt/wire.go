package libvirt

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/digitalocean/go-libvirt/socket"
)

// Constants of libvirt's protocol.
const (
	headerSize    = 28
	maxPacketSize = 32<<20 + 4
	procConsole   = 201
	procUpload    = 208
	procDownload  = 209
)

var errProtocol = errors.New("not libvirt's protocol")

type packetHeader struct {
	Size uint32
	socket.Header
}

// reply returns a packet that reports the success of the same call.
func (h packetHeader) reply() []byte {
	h.Size, h.Type, h.Status = headerSize, socket.Reply, socket.StatusOK
	packet, _ := binary.Append(nil, binary.BigEndian, h) // cannot fail for a type of fixed size
	return packet
}

// wire is a connection that passes on only the packets that go-libvirt can handle. The library
// panics on a wrong size, deadlocks on a packet for a call that is just returning, and spins on
// an error that claims to be temporary. A wire carries one call at a time.
type wire struct {
	net.Conn
	transport io.Closer     // closes without waiting for the peer, unlike TLS and SSH
	opened    chan struct{} // closed when the library has opened the session
	failure   atomic.Pointer[error]

	unread    []byte
	serial    int32 // of the last reply
	streaming bool  // whether the call of that reply expects more packets
}

func newWire(conn net.Conn, transport io.Closer) *wire {
	return &wire{Conn: conn, transport: transport, opened: make(chan struct{})}
}

// Dial implements socket.Dialer.
func (w *wire) Dial() (net.Conn, error) { return w, nil }

func (w *wire) Close() error { return w.transport.Close() }

func (w *wire) Read(p []byte) (int, error) {
	for len(w.unread) == 0 {
		var err error
		if w.unread, err = w.next(); err != nil {
			w.failure.Store(&err)
			// The library has a data race if a connection ends just as it has been opened.
			select {
			case <-w.opened:
			case <-time.After(time.Second):
			}
			return 0, io.EOF
		}
	}
	n := copy(p, w.unread)
	w.unread = w.unread[n:]
	return n, nil
}

// next reads a packet. It returns nil for one that no call is waiting for.
func (w *wire) next() ([]byte, error) {
	var packet bytes.Buffer
	var h packetHeader
	if err := binary.Read(io.TeeReader(w.Conn, &packet), binary.BigEndian, &h); err != nil {
		return nil, err
	}
	if h.Size < headerSize || h.Size > maxPacketSize {
		return nil, errProtocol
	}
	if _, err := io.CopyN(&packet, w.Conn, int64(h.Size-headerSize)); err != nil {
		return nil, err
	}
	var reply []byte
	if h.Serial > w.serial && (h.Type == socket.Reply || h.Type == socket.Stream) {
		w.serial, w.streaming = h.Serial, h.Procedure == procUpload || h.Procedure == procDownload || h.Procedure == procConsole
		if h.Type == socket.Reply {
			w.streaming = w.streaming && h.Status == socket.StatusOK
			return packet.Bytes(), nil
		}
		// The data of a download can overtake the reply, which the library needs first.
		reply = h.reply()
	}
	if h.Type != socket.Stream || h.Serial != w.serial || !w.streaming {
		return nil, nil
	}
	w.streaming = h.Status == socket.StatusContinue && h.Size > headerSize
	return append(reply, packet.Bytes()...), nil
}

// cause replaces the library's error for a lost connection with the reason.
func (w *wire) cause(err error) error {
	if failure := w.failure.Load(); failure != nil && (errors.Is(err, rpc.ErrInterrupted) || errors.Is(err, syscall.EINVAL)) {
		return fmt.Errorf("connection lost: %w", *failure)
	}
	return err
}
