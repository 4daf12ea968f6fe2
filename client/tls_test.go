package client

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTrust(t *testing.T) {
	ca, stranger := newAuthority(t), newAuthority(t)
	requests := 0
	server := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests++
		_, _ = io.WriteString(w, "{}")
	}))
	roots, strangers := x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(ca.cert)
	strangers.AddCert(stranger.cert)
	byName := strings.Replace(server.URL, "127.0.0.1", "localhost", 1) // the certificate has only the IP address
	var unknown x509.UnknownAuthorityError
	var hostname x509.HostnameError
	isUnknown := func(err error) bool { return errors.As(err, &unknown) }
	isHostname := func(err error) bool { return errors.As(err, &hostname) }
	isFingerprint := func(err error) bool { return errors.Is(err, ErrFingerprint) }
	for _, c := range []struct {
		name  string
		o     Options
		wants func(error) bool // nil if the server must be trusted
	}{
		{"root CA", Options{Endpoints: []string{server.URL}, RootCAs: roots}, nil},
		{"pinned CA", Options{Endpoints: []string{server.URL}, CAFingerprint: Fingerprint(ca.cert)}, nil},
		{"pinned CA with colons", Options{Endpoints: []string{server.URL}, CAFingerprint: strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(ca.cert.Raw)), " ", ":")}, nil},
		{"other root CA", Options{Endpoints: []string{server.URL}, RootCAs: strangers}, isUnknown},
		{"root CAs of the machine", Options{Endpoints: []string{server.URL}}, isUnknown},
		{"other pinned CA", Options{Endpoints: []string{server.URL}, CAFingerprint: Fingerprint(stranger.cert)}, isFingerprint},
		{"wrong host name with pinned CA", Options{Endpoints: []string{byName}, CAFingerprint: Fingerprint(ca.cert)}, isHostname},
		{"wrong host name with root CA", Options{Endpoints: []string{byName}, RootCAs: roots}, isHostname},
	} {
		t.Run(c.name, func(t *testing.T) {
			requests = 0
			client, err := New(c.o)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			err = client.System.Available(t.Context())
			if c.wants == nil {
				if err != nil {
					t.Error(err)
				}
			} else if !c.wants(err) || requests > 0 {
				t.Errorf("got error %v after %d requests", err, requests)
			}
		})
	}
}

// TestUnrelatedCA checks that a server is not trusted if it appends the pinned CA to an unrelated chain.
func TestUnrelatedCA(t *testing.T) {
	ca, stranger := newAuthority(t), newAuthority(t)
	pair := stranger.serverCertificate()
	pair.Certificate = append(pair.Certificate, ca.cert.Raw)
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	defer server.Close()
	var unknown x509.UnknownAuthorityError
	if err := ca.client(server.URL).System.Available(t.Context()); !errors.As(err, &unknown) {
		t.Errorf("got %v, want an unknown authority", err)
	}
	if _, err := FetchCertificate(t.Context(), server.URL); !errors.As(err, &unknown) {
		t.Errorf("FetchCertificate: got %v, want an unknown authority", err)
	}
}

func TestFetchCertificate(t *testing.T) {
	ca := newAuthority(t)
	server := ca.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request was sent") }))
	got, err := FetchCertificate(t.Context(), server.URL)
	if err != nil || !got.CA.Equal(ca.cert) || got.Fingerprint != Fingerprint(ca.cert) || got.Leaf.Subject.CommonName != "server" {
		t.Errorf("%+v, %v", got, err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(got.PEM()) {
		t.Errorf("PEM %q", got.PEM())
	}
	var hostname x509.HostnameError
	if _, err := FetchCertificate(t.Context(), strings.Replace(server.URL, "127.0.0.1", "localhost", 1)); !errors.As(err, &hostname) {
		t.Errorf("got %v, want a host name error", err)
	}
	server.Close()
	if _, err := FetchCertificate(t.Context(), server.URL); err == nil || !strings.Contains(err.Error(), server.URL) {
		t.Errorf("got %v, want an error that names %s", err, server.URL)
	}
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	if _, err := FetchCertificate(t.Context(), strings.Replace(plain.URL, "http:", "https:", 1)); err == nil {
		t.Error("got no error for a server without TLS")
	}
}
