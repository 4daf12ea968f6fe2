// Package call is the protocol with which a controller runs a program on a node, or reaches an
// address through it. wire.PathCall says how the connection comes about.
//
// Both ends send frames, each a line of JSON. The controller starts with a Request, and the node
// finishes with an End. An end that closes the connection earlier stops the program.
package call

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// MaxData is the most input or output in one frame, in bytes.
	MaxData  = 32 << 10
	maxFrame = 1 << 20

	// Each end sends an empty line after keepAlive, and gives up on the other after maxSilence.
	keepAlive  = 10 * time.Second
	maxSilence = 45 * time.Second
)

// Frame is a message of either end.
type Frame struct {
	Request *Request `json:"request,omitempty"`
	// Data is input from the controller, or output from the node.
	Data []byte `json:"data,omitempty"`
	// Stderr is the standard error of a program without a terminal.
	Stderr []byte `json:"stderr,omitempty"`
	// EOF ends the input of an address, or of a program without a terminal.
	EOF bool `json:"eof,omitempty"`
	// Size is the new size of the terminal.
	Size *model.ConsoleSize `json:"size,omitempty"`
	End  *End               `json:"end,omitempty"`
}

// Request has either a program or an address.
type Request struct {
	// Argv runs as root, without a shell.
	Argv []string `json:"argv,omitempty"`
	// Terminal gives the program a terminal of this size.
	Terminal *model.ConsoleSize `json:"terminal,omitempty"`
	// Address is a host and a TCP port, or the absolute path of a Unix socket.
	Address string `json:"address,omitempty"`
}

// End is the result of a request.
type End struct {
	ExitCode int `json:"exitCode"`
	// Failure says why the node could not start the program or reach the address.
	Failure string `json:"failure,omitempty"`
}

// ErrLost means that a connection ended before the call did.
var ErrLost = errors.New("the connection was lost")

// Conn is one end of a call. Only one goroutine may receive, but any may send.
type Conn struct {
	rw      io.ReadWriteCloser
	lines   *bufio.Scanner
	sending sync.Mutex

	closing sync.Once
	closed  chan struct{}
	lost    chan struct{}
	keeper  sync.WaitGroup
}

// NewConn takes over an upgraded connection. The caller must close the result.
func NewConn(rw io.ReadWriteCloser) *Conn {
	c := &Conn{rw: rw, lines: bufio.NewScanner(rw), closed: make(chan struct{}), lost: make(chan struct{})}
	c.lines.Buffer(nil, maxFrame)
	c.keeper.Go(c.keepAlive)
	return c
}

func (c *Conn) keepAlive() {
	for ticks := time.Tick(keepAlive); ; {
		select {
		case <-c.closed:
			return
		case <-ticks:
		}
		if !c.sending.TryLock() { // a frame is on its way
			continue
		}
		_, err := c.rw.Write([]byte("\n"))
		if c.sending.Unlock(); err != nil {
			close(c.lost)
			return
		}
	}
}

// Lost is closed if the other end is found to be gone, even while nobody calls Receive.
func (c *Conn) Lost() <-chan struct{} { return c.lost }

// Close interrupts Send and Receive. It may be called more than once.
func (c *Conn) Close() {
	c.closing.Do(func() {
		close(c.closed)
		_ = c.rw.Close() // nothing depends on the result
	})
	c.keeper.Wait()
}

// Send waits while the other end does not receive. It splits Data that is longer than MaxData.
func (c *Conn) Send(f Frame) error {
	if len(f.Data) > MaxData {
		for part := range slices.Chunk(f.Data, MaxData) {
			if err := c.Send(Frame{Data: part}); err != nil {
				return err
			}
		}
		return nil
	}
	c.sending.Lock()
	defer c.sending.Unlock()
	if err := json.NewEncoder(c.rw).Encode(f); err != nil {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return nil
}

// Receive waits for the next frame as long as the other end is alive.
func (c *Conn) Receive() (Frame, error) {
	silence := time.AfterFunc(maxSilence, c.Close)
	defer silence.Stop()
	for c.lines.Scan() {
		if len(c.lines.Bytes()) == 0 {
			silence.Reset(maxSilence)
			continue
		}
		f, err := decode(c.lines.Bytes())
		if err != nil {
			return f, fmt.Errorf("%w: %w", ErrLost, err)
		}
		return f, nil
	}
	return Frame{}, ErrLost
}

// decode reads a frame that has only data without the JSON decoder, which would limit the speed of large copies.
func decode(line []byte) (f Frame, err error) {
	text, starts := bytes.CutPrefix(line, []byte(`{"data":"`))
	if text, ends := bytes.CutSuffix(text, []byte(`"}`)); starts && ends {
		if f.Data, err = base64.StdEncoding.AppendDecode(nil, text); err == nil {
			return f, nil
		}
	}
	f = Frame{}
	err = json.Unmarshal(line, &f)
	return f, err
}
