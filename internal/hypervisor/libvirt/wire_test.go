package libvirt

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/digitalocean/go-libvirt/socket"
)

func packet(serial int32, packetType, status uint32, data string) string {
	h := packetHeader{uint32(headerSize + len(data)), socket.Header{Procedure: procDownload, Serial: serial, Type: packetType, Status: status}}
	header, _ := binary.Append(nil, binary.BigEndian, h)
	return string(header) + data
}

// recording is a connection that replays what a daemon sent.
type recording struct {
	net.Conn
	sent io.Reader
}

func (r recording) Read(p []byte) (int, error) { return r.sent.Read(p) }

// filter returns the packets that reach the library.
func filter(t *testing.T, sent string) string {
	w := newWire(recording{sent: strings.NewReader(sent)}, nil)
	close(w.opened)
	passed, err := io.ReadAll(w)
	must(t, err)
	return string(passed)
}

func TestWire(t *testing.T) {
	var (
		reply   = packet(1, socket.Reply, socket.StatusOK, "")
		refusal = packet(1, socket.Reply, socket.StatusError, "no")
		data    = packet(1, socket.Stream, socket.StatusContinue, "data")
		end     = packet(1, socket.Stream, socket.StatusContinue, "")
		broken  = packet(1, socket.Stream, socket.StatusError, "broken")
		next    = packet(2, socket.Reply, socket.StatusOK, "next")
	)
	for name, c := range map[string]struct{ sent, want string }{
		"in order":                {reply + data + end + next, reply + data + end + next},
		"data before the reply":   {data + reply + data + end, reply + data + data + end},
		"reply after the end":     {data + end + reply + next, reply + data + end + next},
		"error after the end":     {reply + end + broken + next, reply + end + next},
		"two errors":              {reply + broken + broken, reply + broken},
		"data after a refusal":    {refusal + data, refusal},
		"size below the header's": {strings.Repeat("\x00", headerSize) + reply, ""},
	} {
		if got := filter(t, c.sent); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// FuzzWire checks that the packets that reach the library need no more filtering.
func FuzzWire(f *testing.F) {
	f.Add(packet(1, socket.Stream, socket.StatusContinue, "data") + packet(1, socket.Reply, socket.StatusOK, ""))
	f.Fuzz(func(t *testing.T, sent string) {
		once := filter(t, sent)
		equal(t, "filtered twice", filter(t, once), once)
	})
}
