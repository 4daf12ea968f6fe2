package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/retry/failover"
)

// Options configure a Client.
type Options struct {
	// Endpoints are the URLs of the server's replicas, e.g. https://pleiad:9443.
	// At least one is required. The default scheme is https.
	Endpoints []string
	// Token is the access token. If it is empty, requests carry none.
	Token string
	// RefreshToken lets the client renew Token when it has expired. Refreshed is then called
	// with the new token. Both are optional.
	RefreshToken string
	Refreshed    func(types.Token)
	// RootCAs verify the server; nil means the root certificates of the machine.
	RootCAs *x509.CertPool
	// CAFingerprint is the SHA-256 of the server's CA certificate in hexadecimal,
	// with or without colons. If it is set, RootCAs are ignored.
	CAFingerprint string
	// The client follows a rotation of that CA. To keep that over restarts, save the arguments
	// of CAChanged, and pass them as CAFingerprint and NextCAFingerprint. Both are optional.
	NextCAFingerprint string
	CAChanged         func(current, next string)
	// UserAgent is sent with each request; empty means "pleiad".
	UserAgent string
	// Strict makes the server refuse a request that is probably a mistake, such as a quota on the key vmCpu.
	// Otherwise it carries out those that an earlier release has, with a warning.
	Strict bool
	// Timeout of a call; 0 means 90 seconds, which is longer than the server's own timeout.
	Timeout time.Duration
	// MaxWait is how long a call waits in all while the server answers 429 with Retry-After; 0 means Timeout.
	// Each attempt has its own Timeout. Waiting, if set, is called before each wait.
	MaxWait time.Duration
	Waiting func(time.Duration)
}

const (
	defaultTimeout = 90 * time.Second
	connectTimeout = 10 * time.Second
	maxAnswer      = 16 << 20 // bytes; a full page of large objects fits
	// firstByteTimeout is how long a replica may take to start answering a read
	// before the client asks another one. A replica that has lost its store reports
	// that sooner.
	firstByteTimeout = 15 * time.Second
)

// endpoint is one replica.
type endpoint struct {
	url       *url.URL
	http      *http.Client
	transport *http.Transport
}

// New returns a client. It does not connect yet.
func New(o Options) (*Client, error) {
	if len(o.Endpoints) == 0 {
		return nil, errors.New("at least one endpoint is required")
	}
	pins, err := newPins(o)
	if err != nil {
		return nil, err
	}
	c := &Client{connection: &connection{
		pins: pins, userAgent: o.UserAgent, strict: o.Strict,
		timeout: o.Timeout, firstByte: firstByteTimeout,
	}}
	c.session.refreshToken, c.session.refreshed = o.RefreshToken, o.Refreshed
	c.session.token.Store(&o.Token)
	c.newNouns()
	if c.userAgent == "" {
		c.userAgent = "pleiad"
	}
	if c.timeout == 0 {
		c.timeout = defaultTimeout
	}
	c.patience = patience{limit: cmp.Or(o.MaxWait, c.timeout), waiting: o.Waiting}
	for _, text := range o.Endpoints {
		u, err := parseEndpoint(text)
		if err != nil {
			return nil, err
		}
		transport := failover.Transport(pins.tlsConfig(o.RootCAs, u.Hostname()))
		transport.Proxy = http.ProxyFromEnvironment
		transport.ExpectContinueTimeout, transport.MaxIdleConnsPerHost = 2*time.Second, 4
		c.endpoints = append(c.endpoints, &endpoint{u, failover.Client(transport), transport})
	}
	return c, nil
}

// Close closes idle connections.
func (c *Client) Close() {
	for _, e := range c.endpoints {
		e.transport.CloseIdleConnections()
	}
}

func parseEndpoint(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" ||
		strings.ContainsFunc(u.Hostname(), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, fmt.Errorf("endpoint %q must have the form https://host:port", text)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	return u, nil
}

// ResponseError is the server's refusal of a request.
type ResponseError struct {
	Status    int    // HTTP status
	RequestID string // identifies the request in the server's log
	Cause     *types.Error

	retryAfter time.Duration
}

// Error returns the server's message.
func (e *ResponseError) Error() string { return e.Cause.Error() }

// Unwrap returns the *types.Error.
func (e *ResponseError) Unwrap() error { return e.Cause }

// request is one call of the API.
type request struct {
	method, path string // path with query
	header       http.Header
	body         io.Reader // may be nil
	length       int64     // of body; -1 if unknown
	// rewind returns the body from its start; nil if it can be read only once.
	rewind func() io.Reader
}

// failOver sends a request to the endpoint that answered last. If that one cannot be
// reached or cannot serve, it tries the next. The caller closes the response's body.
func (c *Client) failOver(ctx context.Context, r request) (*http.Response, error) {
	var answer *http.Response
	err := c.order.Try(ctx, c.endpoints, func(e *endpoint) (failover.Outcome, error) {
		response, err := c.send(ctx, e, r)
		if err == nil {
			c.pins.follow(response.Header)
			if err = responseError(response); !errors.Is(err, types.ErrorOf(types.CodeStoreUnavailable)) {
				answer = response
				return failover.Answered, err
			}
		}
		failure := fmt.Errorf("%s: %w", e.url, plain(err))
		if ctx.Err() != nil || !c.repeatable(r, err) {
			return failover.Abandoned, failure
		}
		if r.rewind != nil {
			r.body = r.rewind()
		}
		return failover.Failed, failure
	})
	return answer, err
}

func (c *Client) send(ctx context.Context, e *endpoint, r request) (*http.Response, error) {
	target := e.url.String() + r.path
	if r.method == http.MethodGet && len(c.endpoints) > 1 {
		var answered func()
		ctx, answered = withFirstByteTimeout(ctx, c.firstByte)
		defer answered()
	}
	q, err := http.NewRequestWithContext(ctx, r.method, target, r.body)
	if err != nil {
		return nil, err
	}
	if r.body != nil {
		q.ContentLength = r.length
	}
	for name, values := range r.header {
		q.Header[name] = values
	}
	c.addPreconditions(q)
	q.Header.Set("User-Agent", c.userAgent)
	if c.strict {
		q.Header.Set("Prefer", "handling=strict")
	}
	if token := *c.session.token.Load(); token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}
	return e.http.Do(q)
}

// withFirstByteTimeout returns a context that is cancelled after limit, unless answered is
// called first. The response's body is read with the same context.
func withFirstByteTimeout(ctx context.Context, limit time.Duration) (_ context.Context, answered func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() {
		cancel(fmt.Errorf("no answer within %s: %w", limit, context.DeadlineExceeded))
	})
	return ctx, func() { timer.Stop() }
}

// plain removes the method and URL that http.Client adds to an error: the error
// names the endpoint already.
func plain(err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return err
}

// repeatable reports whether a failed request may be sent to another endpoint:
// if it is a read or has an idempotency key, if the connection failed, or if the server did nothing.
func (c *Client) repeatable(r request, err error) bool {
	if r.body != nil && r.rewind == nil {
		return false
	}
	var dial *net.OpError
	harmless := r.method == http.MethodGet || c.preconditions[types.IdempotencyKeyHeader] != ""
	return harmless || errors.As(err, &dial) && dial.Op == "dial" ||
		errors.Is(err, types.ErrorOf(types.CodeStoreUnavailable))
}

// responseError returns the error in a response and closes its body. It returns nil for a success.
func responseError(response *http.Response) error {
	if response.StatusCode < 300 {
		return nil
	}
	defer response.Body.Close()
	e := &ResponseError{Status: response.StatusCode, RequestID: response.Header.Get("REQUEST-ID"), Cause: &types.Error{}}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil || json.Unmarshal(body, e.Cause) != nil || e.Cause.Code == "" {
		// A proxy or another server answered.
		e.Cause = types.Errorf(types.CodeInternalError, "unexpected response with HTTP status %s", response.Status).
			WithAction("check that the endpoint is a Pleiad server and not a proxy")
	}
	e.retryAfter = retryAfter(response.Header, e.Cause.Data, time.Now())
	return e
}

// call sends v as JSON, unless it is nil, and decodes the response into answer.
func (c *Client) call(ctx context.Context, method, path string, v, answer any) error {
	r := request{method: method, path: path}
	if v != nil {
		body, err := json.Marshal(v)
		if err != nil {
			return fmt.Errorf("encode the request: %w", err)
		}
		r.length = int64(len(body))
		r.rewind = func() io.Reader { return bytes.NewReader(body) }
		r.header = http.Header{"Content-Type": {"application/json"}}
	}

	return c.patience.repeat(ctx, path, func() error {
		ctx, cancel := context.WithTimeout(ctx, c.timeout)
		defer cancel()
		if r.rewind != nil {
			r.body = r.rewind()
		}

		response, err := c.open(ctx, r)
		if err != nil {
			return err
		}
		return decode(response, answer)
	})
}

// decode decodes a response and closes its body.
func decode(response *http.Response, answer any) error {
	body, err := readAnswer(response)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("decode the server's response: %w", err)
	}
	return nil
}

func readAnswer(response *http.Response) ([]byte, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	if err != nil {
		return nil, fmt.Errorf("read the server's response: %w", err)
	}
	if len(body) > maxAnswer {
		return nil, fmt.Errorf("the server's response is larger than %d bytes", maxAnswer)
	}
	return body, nil
}

func get[T any](ctx context.Context, c *Client, path string) (*T, error) {
	v := new(T)
	if err := c.call(ctx, http.MethodGet, path, nil, v); err != nil {
		return nil, err
	}
	return v, nil
}

// change sends a request that the server answers with a task.
func (c *Client) change(ctx context.Context, method, path string, spec any) (*types.Task, error) {
	t := new(types.Task)
	if err := c.call(ctx, method, path, spec, t); err != nil {
		return nil, err
	}
	return t, nil
}

func (c *Client) create(ctx context.Context, path string, spec any) (*types.Task, error) {
	return c.change(ctx, http.MethodPost, path, spec)
}

func (c *Client) update(ctx context.Context, path string, spec any) (*types.Task, error) {
	return c.change(ctx, http.MethodPatch, path, spec)
}

func (c *Client) remove(ctx context.Context, path string) (*types.Task, error) {
	return c.change(ctx, http.MethodDelete, path, nil)
}

// at returns the API's path with the given segments, escaped.
func at(segments ...string) string {
	var path strings.Builder
	path.WriteString("/v1")
	for _, s := range segments {
		path.WriteString("/" + url.PathEscape(s))
	}
	return path.String()
}
