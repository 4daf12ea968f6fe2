package servertest

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/pleiad/pleiad/client"
)

func serve(t *testing.T, h http.Handler) *httptest.Server {
	s := httptest.NewUnstartedServer(h)
	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

func connect(t *testing.T, token string, replicas ...*httptest.Server) *client.Client {
	o := client.Options{Token: token, CAFingerprint: client.Fingerprint(replicas[0].Certificate())}
	for _, s := range replicas {
		o.Endpoints = append(o.Endpoints, s.URL)
	}
	c, err := client.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
