package csi

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// A server with a company's certificate presents Pleiad's own to clients that offer only TLS 1.3.
func TestDriverOffersOnlyTLS13(t *testing.T) {
	offered := make(chan []uint16, 1)
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		offered <- hello.SupportedVersions
		return nil, nil
	}}
	server.StartTLS()
	defer server.Close()
	a := access{roots: x509.NewCertPool()}
	a.roots.AddCert(server.Certificate())
	_ = a.send(t.Context(), http.MethodGet, server.URL, nil, nil) // only the handshake matters
	if got := <-offered; !slices.Equal(got, []uint16{tls.VersionTLS13}) {
		t.Errorf("got versions %x, want only TLS 1.3", got)
	}
}
