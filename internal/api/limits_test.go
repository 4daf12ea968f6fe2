package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// frozen returns a fixture whose allowances never refill.
func frozen(t *testing.T) *fixture {
	f, now := newFixture(t), time.Now()
	f.api.limits.now = func() time.Time { return now }
	return f
}

func TestLimitsOfUsers(t *testing.T) {
	f := frozen(t)
	l := f.api.limits
	l.reads.Burst, l.changes.Burst, l.logins.Burst = 1, 1, 1
	for _, pattern := range []string{"GET /v1/info", "POST /v1/auth/tokens", "POST /v1/auth/login"} {
		method, path, _ := strings.Cut(pattern, " ")
		checkStatus(f, f.do(method, path, "user", "{}"), successOf(pattern))
		r := f.do(method, path, "user", "{}")
		if f.refused(r, http.StatusTooManyRequests, model.CodeTooManyRequests); r.Header.Get("Retry-After") != "1" {
			t.Errorf("%s: got headers %v, want Retry-After: 1", pattern, r.Header)
		}
		checkStatus(f, f.do("GET", "/v1/info", "admin", nil), http.StatusOK)
	}
}

func TestOpenStreamsCount(t *testing.T) {
	f := frozen(t)
	f.api.limits.open.Max = 1
	f.ops.watch = func(ctx context.Context, _ func(model.Task) error) error {
		<-ctx.Done()
		return nil
	}
	events(t, f)
	f.refused(f.do("GET", "/v1/info", "user", nil), http.StatusTooManyRequests, model.CodeTooManyRequests)
}

// unread is a body that the server must refuse without reading it.
type unread struct{ t *testing.T }

func (u unread) Read([]byte) (int, error) {
	u.t.Error("the server read a body beyond the node's limit")
	return 0, io.EOF
}

func TestLimitsOfNodes(t *testing.T) {
	f := frozen(t)
	send := func(node, path string, body io.Reader, length int64, want int) {
		t.Helper()
		r, w := httptest.NewRequest("POST", path, body), httptest.NewRecorder()
		certificate := &x509.Certificate{}
		certificate.Subject.CommonName = "node-" + node
		r.ContentLength, r.TLS = length, &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{certificate}}}
		if f.api.handler().ServeHTTP(w, r); w.Code != want {
			t.Errorf("node %s, %s: got %d %s, want %d", node, path, w.Code, w.Body, want)
		}
	}
	send("1", wire.PathReport, strings.NewReader(`{"nodeId":"1"}`), 6<<20, http.StatusOK)
	send("1", wire.PathReport, unread{t}, 6<<20, http.StatusTooManyRequests)
	send("1", wire.PathReport, unread{t}, -1, http.StatusTooManyRequests)
	send("1", wire.PathHeartbeat, strings.NewReader(`{"nodeId":"1"}`), -1, http.StatusOK)
	bomb := `{"nodeId":"2","x":1e999,"results":[` + strings.Repeat("{},", maxTokens/2) + `{}]}`
	send("2", wire.PathReport, strings.NewReader(bomb), -1, http.StatusRequestEntityTooLarge)
}
