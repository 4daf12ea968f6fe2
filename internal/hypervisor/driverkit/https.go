package driverkit

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"
)

// HTTPS is the transport to a cloud. It never sends a request without TLS, although a service behind
// a proxy may put http into its links.
type HTTPS struct{ *http.Transport }

// NewHTTPS returns a transport that accepts only the certificate with the fingerprint or, without one, those that
// the system trusts. The timeout limits the wait for each answer.
func NewHTTPS(fingerprint string, timeout time.Duration) (HTTPS, error) {
	t := HTTPS{&http.Transport{
		DialContext: (&net.Dialer{Timeout: DialTimeout}).DialContext, TLSHandshakeTimeout: DialTimeout,
		ResponseHeaderTimeout: timeout, IdleConnTimeout: time.Minute,
	}}
	if fingerprint == "" {
		return t, nil
	}
	pin, err := NewPin(fingerprint)
	if err == nil {
		t.TLSClientConfig, err = pin.TLSConfig(nil, nil)
	}
	return t, err
}

// RoundTrip implements http.RoundTripper.
func (t HTTPS) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme = "https"
	answer, err := t.Transport.RoundTrip(r)
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, Unconfirmed("certificate", untrusted.UnverifiedCertificates[0].Raw)
	}
	return answer, err
}

// Client returns a client that follows no redirects, which would take a token to another address.
func (t HTTPS) Client() *http.Client {
	return &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}
