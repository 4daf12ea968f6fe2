package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/http/httpproxy"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// attemptTimeout limits a request from the lookup of its host to the header of the answer.
	attemptTimeout = 10 * time.Second
	// dialTimeout leaves time for another address of the host.
	dialTimeout = 4 * time.Second
	maxHeader   = 64 << 10

	adviceProxyHosts = "ask an operator to list the name with 'pleiad deployment update --webhook-proxy-hosts LIST'"
)

// Sender makes the requests of webhooks.
type Sender struct {
	tasks.Base
	guard   *guard
	timeout time.Duration
}

// NewSender returns a Sender that keeps away from the given endpoints of the store.
func NewSender(base tasks.Base, storeEndpoints []string) *Sender {
	return &Sender{Base: base, guard: newGuard(base, storeEndpoints), timeout: attemptTimeout}
}

// settings returns the deployment, or else an empty one, which allows no private address.
func (s *Sender) settings() *model.Deployment {
	d, _ := store.Deployments.Get(s.Store, deployment.ID)
	return cmp.Or(d, &model.Deployment{})
}

// send makes one attempt to deliver an event. If that fails, the error is a *model.Error that
// contains only the host of the URL, and none of the receiver's words.
func (s *Sender) send(ctx context.Context, hookID string, e webhook.Event) error {
	t, err := store.Lookup(s.Store, targets, hookID, model.CodeWebhookNotFound)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	r, err := s.request(ctx, t, e)
	if err != nil {
		return err
	}
	transport, err := s.route(r)
	if err != nil {
		return err
	}
	// Unlike a client, a transport follows no redirects.
	answer, err := transport.RoundTrip(r)
	if err != nil {
		return explain(r.Host, err)
	}
	defer answer.Body.Close()
	switch status := statusOf(answer); answer.StatusCode / 100 {
	case 2:
		return nil
	case 3:
		return model.Errorf(model.CodeWebhookFailed, "%s answered %s, and webhooks follow no redirects", r.Host, status).
			WithAction("create the webhook again with the final URL")
	default:
		return model.Errorf(model.CodeWebhookFailed, "%s answered %s", r.Host, status).WithAction("look at the receiver's log")
	}
}

func (s *Sender) request(ctx context.Context, t *target, e webhook.Event) (*http.Request, error) {
	body, err := json.Marshal(e)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, t.URL, bytes.NewReader(body))
	if err != nil { // it would repeat the URL
		return nil, model.Errorf(model.CodeWebhookFailed, "the stored URL is not valid").WithAction("create the webhook again")
	}
	now := s.Clock().Unix()
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "pleiad")
	r.Header.Set(webhook.HeaderTimestamp, strconv.FormatInt(now, 10))
	if t.Secret != "" {
		r.Header.Set(webhook.HeaderSignature, webhook.Sign(t.Secret, now, body))
	}
	if user := r.URL.User; user != nil {
		password, _ := user.Password()
		r.SetBasicAuth(user.Username(), password)
	}
	return r, nil
}

// route returns a transport for one request. It connects only to addresses that the guard has just
// checked, and gives a proxy one of them instead of the name, so no second lookup can lead elsewhere.
// Only a name that operators have listed goes to the proxy as it is.
func (s *Sender) route(r *http.Request) (*http.Transport, error) {
	settings, host := s.settings(), r.URL.Hostname()
	t := &http.Transport{DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxHeader, TLSHandshakeTimeout: s.timeout}
	t.TLSClientConfig = &tls.Config{ServerName: host, RootCAs: roots(settings.Egress.TrustBundle), MinVersion: tls.VersionTLS12}
	dialer := &net.Dialer{Timeout: dialTimeout}
	outbound, err := deployment.Outbound(s.Store)
	if err != nil {
		return nil, err
	}
	// Only HTTPS uses the proxy: for plain HTTP, a proxy would look up the name itself.
	config := httpproxy.Config{HTTPSProxy: outbound.SignedInProxy().HTTPSProxy, NoProxy: strings.Join(settings.Egress.Proxy.NoProxy, ",")}
	proxy, err := config.ProxyFunc()(r.URL)
	if err != nil {
		return nil, fmt.Errorf("choose the proxy: %w", err)
	}
	if proxy == nil {
		addresses, err := s.guard.resolve(r.Context(), host, settings.WebhookNetworks)
		t.DialContext = dialAny(dialer, addresses)
		return t, err
	}
	advice := "ask the operator of the proxy to allow it"
	if !webhook.ProxyResolves(host, settings.WebhookProxyHosts) {
		addresses, err := s.guard.resolve(r.Context(), host, settings.WebhookNetworks)
		if err != nil {
			return nil, err
		}
		r.URL.Host, advice = hostPort(addresses[0].String(), r.URL), "if it allows only names, "+adviceProxyHosts
	}
	t.DialContext = dialer.DialContext
	if proxy.Scheme == "https" { // the proxy's certificate has its own name
		secure := &tls.Dialer{NetDialer: dialer, Config: &tls.Config{RootCAs: t.TLSClientConfig.RootCAs, MinVersion: tls.VersionTLS12}}
		t.DialContext, proxy = secure.DialContext, &url.URL{Scheme: "http", User: proxy.User, Host: hostPort(proxy.Hostname(), proxy)}
	}
	t.Proxy = http.ProxyURL(proxy)
	t.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, _ *http.Request, answer *http.Response) error {
		if answer.StatusCode == http.StatusOK {
			return nil
		}
		return model.Errorf(model.CodeWebhookFailed, "the proxy answered %s for %s", statusOf(answer), host).WithAction("%s", advice)
	}
	return t, nil
}

// statusOf returns the code of an answer with its standard text, so that no text of a receiver reaches users.
func statusOf(answer *http.Response) string {
	return strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", http.StatusText(answer.StatusCode)))
}

// hostPort returns a host with the port of an https URL.
func hostPort(host string, u *url.URL) string { return net.JoinHostPort(host, cmp.Or(u.Port(), "443")) }

// dialAny returns a function that connects to the first of the addresses that answers.
func dialAny(dialer *net.Dialer, addresses []netip.Addr) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		for _, a := range addresses[:min(len(addresses), maxAddresses)] {
			if conn, err = dialer.DialContext(ctx, network, net.JoinHostPort(a.String(), port)); err == nil {
				break
			}
		}
		return conn, err
	}
}

// roots returns the system's CAs and those of a trust bundle.
func roots(bundle string) *x509.CertPool {
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	pool.AppendCertsFromPEM([]byte(bundle))
	return pool
}

// explain names the kind of a failure. The error's own text can quote what the receiver sent.
func explain(host string, err error) *model.Error {
	failure := func(format string) *model.Error { return model.Errorf(model.CodeWebhookFailed, format, host) }
	const reachable = "check that the receiver runs, and that the server can reach it"
	var (
		certificate *tls.CertificateVerificationError
		network     *net.OpError
		timeout     net.Error
		refusal     *model.Error
	)
	switch {
	case errors.As(err, &refusal):
		return refusal
	case errors.As(err, &network) && network.Op == "proxyconnect":
		return failure("cannot connect to the proxy for %s").WithAction("ask an operator to check the deployment's proxy")
	case errors.As(err, &certificate):
		return failure("the certificate of %s is not trusted, has expired, or is for another name").
			WithAction("correct it, or ask an operator to add its CA to the deployment's trust bundle")
	case errors.As(err, &timeout) && timeout.Timeout():
		return failure("%s did not answer in time").WithAction(reachable)
	case errors.Is(err, syscall.ECONNREFUSED):
		return failure("%s refused the connection").WithAction(reachable)
	case network != nil && network.Op == "dial":
		return failure("cannot connect to %s").WithAction(reachable)
	}
	return failure("%s, or the proxy before it, did not give a valid answer").WithAction("check the scheme and the port of the URL")
}
