// Package remoteshell speaks the WebSocket protocol of a node's shell. It is not part of package client,
// which needs only the standard library.
package remoteshell

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

const (
	handshakeTimeout = 90 * time.Second
	maxMessage       = 4 << 20 // bytes
)

// Session is a shell or a command with its input and output.
type Session struct {
	types.NodeShellQuery
	// Stdin may be nil. A read from it can outlast the session.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Resized delivers new sizes of the terminal. It may be nil.
	Resized <-chan types.ConsoleSize
}

// Run runs a shell or a command as root, and returns its exit code. Only ctx limits the call.
func (sh Session) Run(ctx context.Context, nodes client.Nodes, clusterID, node string) (exitCode int, _ error) {
	conn, err := dial(ctx, func(r *http.Request) (*http.Response, error) {
		return nodes.OpenShell(r.Context(), clusterID, node, sh.NodeShellQuery, r.Header)
	})
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.CloseNow() }()
	conn.SetReadLimit(maxMessage)

	var resizer sync.WaitGroup
	defer resizer.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go sendInput(ctx, conn, sh.Stdin) // nothing can interrupt a read from a terminal
	resizer.Go(func() { sendSizes(ctx, conn, sh.Resized) })
	return sh.receive(ctx, conn)
}

func (sh Session) receive(ctx context.Context, conn *websocket.Conn) (exitCode int, _ error) {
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

func dial(ctx context.Context, open handshake) (*websocket.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	var refusal error // Dial would wrap it in words about HTTP
	transport := handshake(func(r *http.Request) (response *http.Response, _ error) {
		response, refusal = open(r)
		return response, refusal
	})
	//nolint:bodyclose // the body is the connection
	conn, _, err := websocket.Dial(ctx, "wss://pleiad", &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}})
	return conn, cmp.Or(refusal, err)
}

// handshake sends the request that opens a WebSocket. It chooses the server itself.
type handshake func(*http.Request) (*http.Response, error)

func (h handshake) RoundTrip(r *http.Request) (*http.Response, error) { return h(r) }
