package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/pleiad/pleiad/client/types"
)

// Shell describes a session on a node.
type Shell struct {
	// Command is a program and its arguments. If it is empty, the node starts a login shell.
	Command []string
	// Stdin may be nil. A read from it can outlast the session.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Terminal, if set, gives the program a terminal of this size. All its output then goes to Stdout.
	Terminal *types.ConsoleSize
	// Resized delivers new sizes of the terminal. It may be nil.
	Resized <-chan types.ConsoleSize
}

// Shell runs a shell or a command as root, and returns its exit code. Only ctx limits the call.
func (n Nodes) Shell(ctx context.Context, clusterID, node string, sh Shell) (exitCode int, _ error) {
	query := url.Values{"command": sh.Command, "terminal": {strconv.FormatBool(sh.Terminal != nil)}}
	if size := sh.Terminal; size != nil {
		query.Set("cols", strconv.Itoa(int(size.Cols)))
		query.Set("rows", strconv.Itoa(int(size.Rows)))
	}
	conn, err := n.c.openSocket(ctx, at("clusters", clusterID, "nodes", node, "shell")+"?"+query.Encode())
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.CloseNow() }()
	conn.SetReadLimit(maxAnswer)

	var resizer sync.WaitGroup
	defer resizer.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go sendInput(ctx, conn, sh.Stdin) // nothing can interrupt a read from a terminal
	resizer.Go(func() { sendSizes(ctx, conn, sh.Resized) })
	return sh.receive(ctx, conn)
}

func (sh Shell) receive(ctx context.Context, conn *websocket.Conn) (exitCode int, _ error) {
	for {
		format, data, err := conn.Read(ctx)
		if err != nil {
			return 0, cmp.Or(ctx.Err(), fmt.Errorf("the connection to the server ended before the command did: %w", err))
		}
		to := sh.Stdout
		if format == websocket.MessageText {
			var m types.ConsoleMessage
			switch err := json.Unmarshal(data, &m); {
			case err != nil:
				return 0, fmt.Errorf("decode the server's message: %w", err)
			case m.ExitCode != nil:
				return *m.ExitCode, nil
			case m.Error != nil:
				return 0, m.Error
			}
			to, data = sh.Stderr, m.Stderr
		}
		if _, err := cmp.Or(to, io.Discard).Write(data); err != nil {
			return 0, err
		}
	}
}

// sendInput ends with an empty message. It leaves it to receive to report a lost connection.
func sendInput(ctx context.Context, conn *websocket.Conn, from io.Reader) {
	buffer := make([]byte, 32<<10)
	for more := from != nil; more; {
		n, err := from.Read(buffer)
		if more = err == nil; n > 0 && conn.Write(ctx, websocket.MessageBinary, buffer[:n]) != nil {
			return
		}
	}
	_ = conn.Write(ctx, websocket.MessageBinary, nil)
}

func sendSizes(ctx context.Context, conn *websocket.Conn, sizes <-chan types.ConsoleSize) {
	for {
		select {
		case size, open := <-sizes:
			if !open || wsjson.Write(ctx, conn, size) != nil {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// openSocket opens a WebSocket like any other request: with a fresh token, on a replica that answers.
func (c *Client) openSocket(ctx context.Context, path string) (*websocket.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	handshake := &socketHandshake{c: c, path: path}
	//nolint:bodyclose // the body is the connection
	conn, _, err := websocket.Dial(ctx, c.endpoints[0].url.String(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: handshake}})
	return conn, cmp.Or(handshake.failure, err)
}

// socketHandshake sends the headers of a WebSocket's request through the client.
type socketHandshake struct {
	c       *Client
	path    string
	failure error
}

func (h *socketHandshake) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := h.c.open(r.Context(), request{method: r.Method, path: h.path, header: r.Header})
	if h.failure = err; err != nil {
		return nil, err
	}
	return response, nil
}
