package passwordcheck

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/pleiad/pleiad/internal/model"
)

// maxAnswer limits the header and the body of each answer, in bytes.
const maxAnswer = 64 << 10

// newTransport returns a transport whose connections end with ctx, even if they ignore deadlines.
func newTransport(ctx context.Context, dial Dial, o model.Outbound) *http.Transport {
	system, _ := x509.SystemCertPool() // a machine may have none
	roots := cmp.Or(system, x509.NewCertPool())
	roots.AppendCertsFromPEM([]byte(o.TrustBundle))
	p := o.SignedInProxy()
	proxyFor := (&httpproxy.Config{HTTPProxy: p.HTTPProxy, HTTPSProxy: p.HTTPSProxy, NoProxy: strings.Join(p.NoProxy, ",")}).ProxyFunc()
	return &http.Transport{
		DisableKeepAlives: true, MaxResponseHeaderBytes: maxAnswer,
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		Proxy:           func(r *http.Request) (*url.URL, error) { return proxyFor(r.URL) },
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
			if host, port, err := net.SplitHostPort(address); err == nil && len(o.DNSHosts[host]) > 0 {
				address = net.JoinHostPort(o.DNSHosts[host][0], port)
			}
			conn, err := dial(ctx, address)
			if err == nil {
				context.AfterFunc(ctx, func() { _ = conn.Close() })
			}
			return conn, err
		},
	}
}

// schemeOf returns http only for a mirror whose URL says so.
func schemeOf(o model.Outbound, host string) string {
	for _, m := range o.RegistryMirrors {
		for _, endpoint := range m.Endpoints {
			if strings.HasPrefix(endpoint, "http:") && model.HostOfURL(endpoint) == host {
				return "http"
			}
		}
	}
	return "https"
}

// guarded limits a registry's answers. It also keeps the library from falling back to plain HTTP for a
// private address, which would disclose the password.
type guarded struct {
	inner  http.RoundTripper
	scheme string
}

func (g guarded) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" && r.URL.Scheme != g.scheme {
		return nil, errors.New("not tried without TLS")
	}
	answer, err := g.inner.RoundTrip(r)
	if err == nil {
		answer.Body = http.MaxBytesReader(nil, answer.Body, maxAnswer)
	}
	return answer, err
}
