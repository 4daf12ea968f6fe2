package api

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeDocker struct{}

func (fakeDocker) IssueCredential(string, model.Caller) (model.ClusterCredential, error) {
	return model.ClusterCredential{ID: "credential"}, nil
}

func (fakeDocker) Serve(w http.ResponseWriter, _ *http.Request, projectID string, _ func(string)) error {
	_, err := io.WriteString(w, "served for "+projectID)
	return err
}

// The handshake checks a certificate only once, and a connection can last.
func TestADockerCertificateExpiresOnAnOpenConnection(t *testing.T) {
	s := newSociety()
	for left, want := range map[time.Duration]string{time.Hour: "served for project", -time.Second: "the certificate has expired"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1.45/info", nil)
		subject := pkix.Name{CommonName: "project-contributor", Organization: []string{"pleiad:docker", "project:project"}}
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: subject, NotAfter: time.Now().Add(left)}}}}
		got := httptest.NewRecorder()
		if s.handler.ServeHTTP(got, r); !strings.Contains(got.Body.String(), want) {
			t.Errorf("with %s left: got %s, want %q", left, got.Body, want)
		}
	}
}
