package node

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry/failover"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// requestTimeout limits a request to one controller, not counting the wait time of a long
// poll.
const requestTimeout = 10 * time.Second

// idleTimeout ends the connection for requests soon, so that an idle node has only its link.
const idleTimeout = 5 * time.Second

// ErrBadPlan means that the agent received a plan it cannot use: it is too large, invalid,
// or contains unknown fields.
var ErrBadPlan = errors.New("plan refused")

// DialFunc opens a connection, like net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Client sends a node's requests to the controllers. Each call tries every controller once,
// starting with the one that answered last. Callers must retry if all of them fail. An
// error that a controller returned is a *model.Error. A Client is safe for concurrent use.
type Client struct {
	bootstrap   []string // URLs from the bootstrap document
	fingerprint string
	dial        DialFunc
	order       failover.Order[string]
	linking     chan struct{}  // holds one element while a link is being opened
	calls       chan wire.Call // announced, and not answered yet

	mu sync.Mutex
	// urls are the URLs of all controllers: first those learned from a controller, then bootstrap.
	urls []string
	// roots verify the controllers; nil until the CA with the fingerprint is known.
	roots *x509.CertPool
	// cert authenticates the node; nil before the registration.
	cert *tls.Certificate
	// http uses roots and cert. It is replaced when these change, since open connections keep
	// their identity.
	http *http.Client
	// link is nil or down if the node has none.
	link      *uplink
	linkDelay linkDelay
}

// NewClient returns a client for the controllers in b. It trusts only b's CA. If b contains
// only a fingerprint, it gets the CA certificate from a controller and compares the
// fingerprint. A nil dial means a normal network connection.
func NewClient(b bootstrap.Bootstrap, dial DialFunc) (*Client, error) {
	if dial == nil {
		dial = dialWithFallback(net.DefaultResolver, subnetResolvers(b.Network))
	}
	c := &Client{fingerprint: strings.ToLower(b.CAFingerprint), dial: dial, linking: make(chan struct{}, 1), calls: make(chan wire.Call, maxNewCalls)}
	for _, u := range b.ControllerURLs {
		c.bootstrap = append(c.bootstrap, strings.TrimSuffix(u, "/"))
	}
	c.urls = c.bootstrap
	if b.CA != "" {
		c.roots = x509.NewCertPool()
		if !c.roots.AppendCertsFromPEM([]byte(b.CA)) {
			return nil, errors.New("the CA in the bootstrap document is not a PEM certificate")
		}
	}
	return c, nil
}

// Use sets the node's certificate and the CAs to trust. Running requests are not affected.
func (c *Client) Use(cert tls.Certificate, roots *x509.CertPool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cert, c.roots = &cert, roots
	c.dropLocked()
}

// useNone makes the client present no certificate, and sets the CAs to trust.
func (c *Client) useNone(roots *x509.CertPool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cert, c.roots = nil, roots
	c.dropLocked()
}

// SetControllers replaces the list of controllers, and reports whether it has changed. The
// controller that answered last remains the first choice. Those from the bootstrap document
// are the last resort.
func (c *Client) SetControllers(urls []string) bool {
	var next []string
	for _, u := range slices.Concat(urls, c.bootstrap) {
		if u = strings.TrimSuffix(u, "/"); strings.HasPrefix(u, "https://") && !slices.Contains(next, u) {
			next = append(next, u)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Equal(next, c.urls) {
		return false
	}
	c.order.Prefer(c.order.Of(c.urls)[0])
	c.urls = next
	return true
}

// Close closes the link and idle connections.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropLocked()
}

func (c *Client) dropLocked() {
	c.link.close()
	c.linkDelay = linkDelay{}
	if c.http != nil {
		c.http.CloseIdleConnections()
		c.http = nil
	}
}

// Register requests the node's first certificate.
func (c *Client) Register(ctx context.Context, r wire.RegisterRequest) (wire.Credentials, error) {
	var out wire.Credentials
	err := c.post(ctx, wire.PathRegister, r, &out)
	return out, err
}

// Renew requests a new certificate.
func (c *Client) Renew(ctx context.Context, r wire.RenewRequest) (wire.Credentials, error) {
	var out wire.Credentials
	err := c.post(ctx, wire.PathRenew, r, &out)
	return out, err
}

// Report sends the node's state.
func (c *Client) Report(ctx context.Context, r plan.Report) (wire.Answer, error) {
	var out wire.Answer
	err := c.post(ctx, wire.PathReport, r, &out)
	return out, err
}

// Heartbeat tells the controllers that the node is alive.
func (c *Client) Heartbeat(ctx context.Context, h wire.Heartbeat) (wire.Answer, error) {
	notice, err := c.beatOverLink(ctx)
	switch {
	case err != nil:
		return wire.Answer{}, err
	case notice != nil && !notice.WantsHeartbeat:
		return notice.Answer, nil
	}
	var out wire.Answer
	err = c.post(ctx, wire.PathHeartbeat, h, &out)
	return out, err
}

// Plan waits until there is a plan with a different hash. If there is none after the time wait, it
// returns nil. The error wraps ErrBadPlan if the plan cannot be used.
func (c *Client) Plan(ctx context.Context, hash string, wait time.Duration) (*plan.Plan, error) {
	if l, err := c.linked(ctx); err != nil || l != nil && !l.awaitOtherPlan(ctx, hash, wait) {
		return nil, err
	}
	q := url.Values{wire.QueryHash: {hash}, wire.QueryWait: {wait.String()}}
	status, body, err := c.do(ctx, http.MethodGet, wire.PathPlan+"?"+q.Encode(), nil, plan.MaxPlan, wait+requestTimeout)
	switch {
	case errors.Is(err, errTooLarge):
		return nil, fmt.Errorf("%w: it is larger than %d bytes", ErrBadPlan, plan.MaxPlan)
	case err != nil:
		return nil, err
	case status == http.StatusNoContent:
		return nil, nil
	}
	p, err := plan.Parse(body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadPlan, err)
	}
	return &p, nil
}

func (c *Client) post(ctx context.Context, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	status, answer, err := c.do(ctx, http.MethodPost, path, body, wire.MaxAnswer, requestTimeout)
	if err != nil {
		return err
	}
	if status == http.StatusNoContent || len(answer) == 0 {
		return nil
	}
	if err := json.Unmarshal(answer, out); err != nil {
		return fmt.Errorf("%s: the controller's answer: %w", path, err)
	}
	return nil
}

// do sends a request to one controller after the other until one answers. If a controller
// is down or overloaded (5xx, 429), the next one is tried. Other errors are final, as all
// controllers would return them.
func (c *Client) do(ctx context.Context, method, path string, body []byte, limit int64, timeout time.Duration) (status int, answer []byte, err error) {
	c.mu.Lock()
	urls := c.urls
	c.mu.Unlock()
	err = c.order.Try(ctx, urls, func(base string) (_ failover.Outcome, err error) {
		status, answer, err = c.try(ctx, method, base, path, body, limit, timeout)
		switch {
		case errors.Is(err, errTooLarge), err != nil && ctx.Err() != nil:
			return failover.Abandoned, err
		case err != nil:
			return failover.Failed, err
		case isOverloaded(status):
			return failover.Failed, refusal(status, answer)
		case status >= 300:
			return failover.Answered, refusal(status, answer)
		}
		return failover.Answered, nil
	})
	return status, answer, err
}

func isOverloaded(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests
}

var errTooLarge = errors.New("the answer is too large")

func (c *Client) try(ctx context.Context, method, base, path string, body []byte, limit int64, timeout time.Duration) (int, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	h, err := c.session(ctx, base)
	if err != nil {
		return 0, nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, base+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := h.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if err != nil {
		return 0, nil, fmt.Errorf("%s %s: %w", method, base+path, err)
	}
	if int64(len(answer)) > limit {
		return 0, nil, fmt.Errorf("%s %s: %w", method, base+path, errTooLarge)
	}
	return resp.StatusCode, answer, nil
}

// refusal converts a controller's error response to an error.
func refusal(status int, body []byte) error {
	var e model.Error
	if json.Unmarshal(body, &e) == nil && e.Code != "" {
		return &e
	}
	return fmt.Errorf("the controller answered %d %s", status, http.StatusText(status))
}

// session returns the HTTP client for the current certificates. If the CA is not known yet,
// it first gets it from the given controller.
func (c *Client) session(ctx context.Context, base string) (*http.Client, error) {
	c.mu.Lock()
	known := c.roots != nil
	c.mu.Unlock()
	var learned *x509.Certificate
	if !known {
		var err error
		if learned, err = c.learnCA(ctx, base); err != nil {
			return nil, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.roots == nil {
		c.roots = x509.NewCertPool()
		c.roots.AddCert(learned)
	}
	if c.http == nil {
		c.http = c.newSession()
	}
	return c.http, nil
}

// tlsConfig requires that the caller holds c.mu.
func (c *Client) tlsConfig() *tls.Config {
	conf := &tls.Config{RootCAs: c.roots, MinVersion: tls.VersionTLS13}
	if c.cert != nil {
		conf.Certificates = []tls.Certificate{*c.cert}
	}
	return conf
}

func (c *Client) newSession() *http.Client {
	transport := failover.Transport(c.tlsConfig()) // never with a proxy: tokens and plans are only for the controllers
	transport.DialContext, transport.IdleConnTimeout = c.dial, idleTimeout
	return failover.Client(transport)
}

// learnCA gets the CA certificate with the expected fingerprint from a controller. It sends
// no data. It does not verify that the controller has a certificate of that CA: later
// connections do, as they trust only this CA.
func (c *Client) learnCA(ctx context.Context, base string) (*x509.Certificate, error) {
	u, err := url.Parse(base)
	if err != nil {
		return nil, err
	}
	port := u.Port()
	if port == "" {
		port = "443"
	}
	raw, err := c.dial(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return nil, err
	}
	// Close the raw connection; a proper end of the TLS session is not needed.
	defer func() { _ = raw.Close() }()
	conn := tls.Client(raw, &tls.Config{
		ServerName:         u.Hostname(),
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // only the CA certificate is used, and its fingerprint is checked
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("%s: TLS handshake: %w", base, err)
	}
	var seen []string
	for _, cert := range conn.ConnectionState().PeerCertificates {
		sum := bootstrap.Fingerprint(cert)
		if sum == c.fingerprint && cert.IsCA {
			return cert, nil
		}
		seen = append(seen, sum)
	}
	return nil, fmt.Errorf("%s does not present the CA certificate %s, but %s: it is not a controller of this node",
		base, c.fingerprint, strings.Join(seen, ", "))
}
