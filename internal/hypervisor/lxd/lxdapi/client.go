// Package lxdapi is a small client for the REST API of LXD and Incus: the requests
// that the LXD driver and the devbox make, and no more.
//
// Objects are addressed by their API path, see Path. Requests end with the caller's
// context. Do, Update and Upload also wait for the background operation that a request
// started, so that their error says how it ended.
//
// A Client is safe for concurrent use.
package lxdapi

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	dialTimeout = 10 * time.Second
	idleTimeout = 90 * time.Second
	maxAnswer   = 64 << 20 // a list of thousands of instances with their configuration
)

// Client talks to one daemon.
type Client struct{ http *http.Client }

// Unix returns a client for the daemon that listens on a unix socket.
func Unix(path string) *Client {
	dialer := &net.Dialer{Timeout: dialTimeout}
	return &Client{&http.Client{Transport: &http.Transport{
		DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", path)
		},
		// A pool can hold a connection that was never used. Until its first bytes arrive, the daemon
		// accepts no other, not even from its own hooks that start and stop containers.
		DisableKeepAlives: true,
	}}}
}

// HTTPS returns a client for the daemon at HOST:PORT. The TLS configuration holds the
// client's certificate and decides whether the daemon's certificate is the right one.
func HTTPS(address string, config *tls.Config) *Client {
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: config}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout) // includes the handshake
		defer cancel()
		return dialer.DialContext(ctx, "tcp", address)
	}
	return &Client{&http.Client{Transport: &http.Transport{
		DialTLSContext: dial, MaxIdleConnsPerHost: 8, IdleConnTimeout: idleTimeout,
	}}}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Error is an error that the daemon reported.
type Error struct {
	// Status is the HTTP status of the refused request, or 0 if the daemon accepted the
	// request and the operation failed later.
	Status  int
	Message string
}

func (e *Error) Error() string { return e.Message }

// HasStatus reports whether the daemon refused a request with one of these HTTP statuses.
func HasStatus(err error, statuses ...int) bool {
	var e *Error
	return errors.As(err, &e) && slices.Contains(statuses, e.Status)
}

// Path returns the API path of an object, such as /1.0/instances/NAME/state.
func Path(elem ...string) string {
	var b strings.Builder
	b.WriteString("/1.0")
	for _, e := range elem {
		b.WriteString("/" + url.PathEscape(e))
	}
	return b.String()
}

// Get reads an object.
func (c *Client) Get(ctx context.Context, path string, result any) error {
	_, err := c.get(ctx, path, result)
	return err
}

func (c *Client) get(ctx context.Context, path string, result any) (etag string, err error) {
	resp, err := c.send(ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	a, err := decode(resp)
	if err != nil {
		return "", err
	}
	if err := json.Unmarshal(a.Metadata, result); err != nil {
		return "", fmt.Errorf("unexpected answer to GET %s: %w", path, err)
	}
	return resp.Header.Get("ETag"), nil
}

// Clock returns the daemon's time, rounded down to a second.
func (c *Client) Clock(ctx context.Context) (time.Time, error) {
	resp, err := c.send(ctx, http.MethodGet, "/", nil, nil)
	if err != nil {
		return time.Time{}, err
	}
	defer resp.Body.Close()
	return http.ParseTime(resp.Header.Get("Date"))
}

// List reads all objects of a collection.
func List[T any](ctx context.Context, c *Client, path string) ([]T, error) {
	var list []T
	err := c.Get(ctx, path+"?recursion=1", &list)
	return list, err
}

// Update reads an object, lets edit change it, and writes it back. It writes nothing if
// edit returns false, and fails if somebody else changed the object in the meantime. T
// must have all fields that can be written, as LXD resets those that are missing.
func Update[T any](ctx context.Context, c *Client, path string, edit func(*T) (changed bool)) error {
	object := new(T)
	etag, err := c.get(ctx, path, object)
	if err != nil || !edit(object) {
		return err
	}
	_, err = c.run(ctx, http.MethodPut, path, object, http.Header{"If-Match": {etag}})
	return err
}

// Do sends a request with a JSON body, which may be nil, and waits for its operation. It
// returns the operation's result, or nil if the request was synchronous.
func (c *Client) Do(ctx context.Context, method, path string, body any) (map[string]any, error) {
	for attempt := 1; ; attempt++ {
		result, err := c.run(ctx, method, path, body, nil)
		if attempt == maxAttempts || !lostInterface(err) {
			return result, err
		}
	}
}

// Upload posts a stream and waits for the operation that processes it.
func (c *Client) Upload(ctx context.Context, path string, header http.Header, body io.Reader) (map[string]any, error) {
	return c.run(ctx, http.MethodPost, path, body, header)
}

func (c *Client) run(ctx context.Context, method, path string, body any, header http.Header) (map[string]any, error) {
	op, err := c.start(ctx, method, path, body, header)
	if err != nil || op.ID == "" {
		return nil, err
	}
	return c.Wait(ctx, op.ID)
}

// Start sends a request with a JSON body and does not wait for its operation.
func (c *Client) Start(ctx context.Context, method, path string, body any) (Operation, error) {
	return c.start(ctx, method, path, body, nil)
}

func (c *Client) start(ctx context.Context, method, path string, body any, header http.Header) (op Operation, err error) {
	resp, err := c.send(ctx, method, path, body, header)
	if err != nil {
		return op, err
	}
	defer resp.Body.Close()
	a, err := decode(resp)
	if err != nil || a.Type != "async" {
		return op, err
	}
	if err := json.Unmarshal(a.Metadata, &op); err != nil {
		return op, fmt.Errorf("unexpected answer to %s %s: %w", method, path, err)
	}
	return op, nil
}

// Wait waits until an operation has ended and returns its result. The operation
// continues in the daemon if the context ends first.
func (c *Client) Wait(ctx context.Context, id string) (map[string]any, error) {
	var op Operation
	if err := c.Get(ctx, Path("operations", id, "wait")+"?timeout=-1", &op); err != nil {
		return nil, err
	}
	if op.StatusCode != Success {
		return nil, &Error{Message: op.Err}
	}
	return op.Metadata, nil
}

// Open reads a file, such as an exported image or a log. The caller must close it.
func (c *Client) Open(ctx context.Context, path string) (io.ReadCloser, error) {
	resp, err := c.send(ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if _, err := decode(resp); err != nil {
		return nil, err
	}
	return nil, &Error{Status: resp.StatusCode, Message: "unexpected status " + resp.Status}
}

// send sends a request. The body is sent as JSON unless it is an io.Reader.
func (c *Client) send(ctx context.Context, method, path string, body any, header http.Header) (*http.Response, error) {
	var reader io.Reader
	contentType := "application/json"
	switch body := body.(type) {
	case nil:
	case io.Reader:
		reader, contentType = body, "application/octet-stream"
	default:
		data, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		reader = bytes.NewReader(data)
	}
	// The host name is a placeholder: the transport always dials the daemon.
	req, err := http.NewRequestWithContext(ctx, method, "https://lxd"+path, reader)
	if err != nil {
		return nil, err
	}
	if reader != nil {
		req.Header.Set("Content-Type", contentType)
	}
	for key, values := range header {
		req.Header[http.CanonicalHeaderKey(key)] = values
	}
	return c.http.Do(req)
}

// answer is the envelope of every JSON answer.
type answer struct {
	Type     string          `json:"type"` // sync, async or error
	Error    string          `json:"error"`
	Metadata json.RawMessage `json:"metadata"`
}

// decode reads an answer and returns an Error if the daemon refused the request.
func decode(resp *http.Response) (answer, error) {
	var a answer
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&a); err != nil {
		return a, fmt.Errorf("unexpected answer with status %s: %w", resp.Status, err)
	}
	if a.Type == "error" {
		return a, &Error{Status: resp.StatusCode, Message: a.Error}
	}
	return a, nil
}
