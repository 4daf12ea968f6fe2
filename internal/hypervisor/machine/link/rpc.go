package link

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// maxAnswer limits what a machine can make a server decode, in bytes.
const maxAnswer = 256 << 10

// settings returns those of both ends. Each notices within half a minute that the other is gone.
func settings() (*http.Protocols, *http.HTTP2Config) {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true) // the connection already has TLS
	return protocols, &http.HTTP2Config{SendPingTimeout: 15 * time.Second, PingTimeout: 15 * time.Second}
}

// watched is a connection that tells when it has been closed.
type watched struct {
	net.Conn
	once   sync.Once
	closed chan struct{}
}

func watch(conn net.Conn) *watched { return &watched{Conn: conn, closed: make(chan struct{})} }

func (w *watched) Close() error {
	w.once.Do(func() { close(w.closed) })
	return w.Conn.Close()
}

// Client sends requests to a machine. It is safe for concurrent use.
type Client struct {
	conn *watched
	http *http.ClientConn
}

// NewClient takes over the upgraded connection of a machine.
func NewClient(ctx context.Context, conn net.Conn) (_ *Client, err error) {
	c := &Client{conn: watch(conn)}
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return c.conn, nil }}
	transport.Protocols, transport.HTTP2 = settings()
	if c.http, err = transport.NewClientConn(ctx, "http", "machine:80"); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

// Closed is closed when the connection has ended.
func (c *Client) Closed() <-chan struct{} { return c.conn.closed }

// Close ends the connection and all requests.
func (c *Client) Close() error { return c.http.Close() }

// Call sends a request, followed by upload unless that is nil. It decodes the answer into result, or
// copies it there if result is an io.Writer. The machine's own errors are hypervisor.ErrNotFound or a *model.Error.
func (c *Client) Call(ctx context.Context, op Op, args Args, upload io.Reader, result any) error {
	head, err := json.Marshal(args)
	if err != nil {
		return err
	}
	var body io.Reader = bytes.NewReader(head)
	if upload != nil {
		body = io.MultiReader(body, upload)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://machine/"+string(op), body)
	if err != nil {
		return err
	}
	answer, err := c.http.RoundTrip(request)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }() // nothing depends on it
	limited := json.NewDecoder(io.LimitReader(answer.Body, maxAnswer))
	switch download, streams := result.(io.Writer); {
	case answer.StatusCode == http.StatusNotFound:
		return hypervisor.ErrNotFound
	case answer.StatusCode != http.StatusOK:
		return refusal(limited)
	case streams:
		_, err = io.Copy(download, answer.Body)
	case result != nil:
		err = limited.Decode(result)
	}
	return err
}

// refusal keeps only those parts of a machine's error that are safe to show, and to act on.
func refusal(answer *json.Decoder) error {
	var sent model.Error
	if err := answer.Decode(&sent); err != nil {
		return err
	}
	if !slices.Contains([]model.Code{model.CodeUnsupported, model.CodeConcurrentTask}, sent.Code) {
		sent.Code = model.CodeHypervisorError
	}
	return model.Errorf(sent.Code, "%s", oneLine(sent.Message)).WithAction("%s", oneLine(sent.Action))
}

func oneLine(text string) string {
	const limit = 500
	return strings.Join(strings.Fields(strings.ToValidUTF8(text[:min(len(text), limit)], "")), " ")
}

// Request is a request on a machine.
type Request struct {
	Args
	// Upload is what follows the arguments, and Download takes an answer that is a stream.
	Upload   io.Reader
	Download io.Writer
}

// Handler carries out a request on a machine. A result that is not nil is sent as JSON.
type Handler func(context.Context, Request) (any, error)

// Handlers has the requests that a machine knows.
type Handlers map[Op]Handler

// Serve answers the requests on an upgraded connection until it or ctx ends.
func (h Handlers) Serve(ctx context.Context, conn net.Conn) {
	server := &http.Server{Handler: h, ReadHeaderTimeout: time.Minute, BaseContext: func(net.Listener) context.Context { return ctx }}
	server.Protocols, server.HTTP2 = settings()
	one := &single{conn: watch(conn)}
	defer context.AfterFunc(ctx, func() { _ = one.Close() })()
	_ = server.Serve(one) // it always ends with net.ErrClosed
}

// single is a listener with one connection.
type single struct {
	conn     *watched
	accepted bool
}

func (s *single) Accept() (net.Conn, error) {
	if !s.accepted {
		s.accepted = true
		return s.conn, nil
	}
	<-s.conn.closed
	return nil, net.ErrClosed
}

func (s *single) Close() error   { return s.conn.Close() }
func (s *single) Addr() net.Addr { return s.conn.LocalAddr() }

func (h Handlers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	download := &counter{Writer: w}
	result, err := h.handle(r, download)
	switch known, isKnown := errors.AsType[*model.Error](err); {
	case err == nil:
	case download.written > 0:
		panic(http.ErrAbortHandler) // so that the server does not take a part for the whole
	case errors.Is(err, hypervisor.ErrNotFound):
		w.WriteHeader(http.StatusNotFound)
	case isKnown:
		w.WriteHeader(http.StatusConflict)
		result = known
	default:
		w.WriteHeader(http.StatusInternalServerError)
		result = model.Errorf(model.CodeHypervisorError, "%v", err)
	}
	if result != nil {
		_ = json.NewEncoder(w).Encode(result) // the server notices a broken connection itself
	}
}

func (h Handlers) handle(r *http.Request, download io.Writer) (any, error) {
	op := Op(strings.TrimPrefix(r.URL.Path, "/"))
	if h[op] == nil {
		return nil, model.Errorf(model.CodeUnsupported, "its package does not know the request %s", op).WithAction("upgrade the package pleiad-machine")
	}
	request, head := Request{Download: download}, json.NewDecoder(r.Body)
	if err := head.Decode(&request.Args); err != nil {
		return nil, err
	}
	request.Upload = io.MultiReader(head.Buffered(), r.Body)
	return h[op](r.Context(), request)
}

type counter struct {
	io.Writer
	written int
}

func (c *counter) Write(p []byte) (int, error) {
	c.written += len(p)
	return c.Writer.Write(p)
}
