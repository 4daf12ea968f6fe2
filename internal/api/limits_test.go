package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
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
	f.refused(f.do("GET", "/v1/tasks/task/events", "user", nil), http.StatusTooManyRequests, model.CodeTooManyRequests)
	checkStatus(f, f.do("GET", "/v1/info", "user", nil), http.StatusOK)
}

func TestStrangersCannotBlockRenewals(t *testing.T) {
	f := frozen(t)
	f.api.limits.logins.Burst = 0
	f.refused(f.do("POST", "/v1/auth/login/start", "", `{"provider":"sso"}`), http.StatusTooManyRequests, model.CodeTooManyRequests)
	checkStatus(f, f.do("POST", "/v1/auth/login", "", `{"refreshToken":"x"}`), http.StatusCreated)
}

func TestOnlyFailedRegistrationsCount(t *testing.T) {
	f := frozen(t)
	f.api.limits.logins.Burst = 1
	for _, c := range []struct {
		token string
		want  int
	}{{"once", http.StatusOK}, {"bad", http.StatusUnauthorized}, {"bad", http.StatusTooManyRequests}, {"once", http.StatusOK}} {
		checkStatus(f, f.do("POST", wire.PathRegister, "", `{"token":"`+c.token+`","csr":"x"}`), c.want)
	}
	checkStatus(f, f.do("POST", "/v1/auth/login", "", "{}"), http.StatusCreated)
}

// A list that finds nothing for its caller still has to examine every object.
func TestLongScansCount(t *testing.T) {
	c, now := newConfig(t.Context(), &calls{}, &fakeNodes{}, io.Discard), time.Now()
	c.Authenticator = namedTokens{}
	for i := range scanSize {
		add(&c, tasks, fmt.Sprintf("z%04d", i), model.Task{})
	}
	api := newServer(c)
	api.limits.reads.Burst, api.limits.now = 2, func() time.Time { return now }
	s := society{handler: api.handler(), ops: &calls{}}
	for _, want := range []int{http.StatusOK, http.StatusTooManyRequests} {
		if got, text := s.send("no-role", "GET /v1/tasks", ""); got != want {
			t.Errorf("got %d %s, want %d", got, text, want)
		}
	}
}

func TestPaddingHidesNoGrant(t *testing.T) {
	s := newSociety()
	for padding, want := range map[int]int{50: http.StatusCreated, 100: http.StatusRequestEntityTooLarge} {
		body := "[" + strings.Repeat(fmt.Sprintf(`{"principal":"%0200d","roles":["viewer"]},`, 0), padding) + `{"principal":"eve","roles":["owner"]}]`
		got, _ := s.send("project-owner", "POST /v1/projects/project/iam", body)
		if granted, recorded := len(s.ops.list) > 0, strings.Contains(s.audit[0].Detail, "eve"); got != want || granted != recorded {
			t.Errorf("after %d bindings: got %d (granted: %t, recorded: %t), want %d", padding, got, granted, recorded, want)
		}
	}
}

// If the body were decoded for translation, its nulls would be gone before they are counted.
func TestPhotonPathsLimitComplexity(t *testing.T) {
	bomb := `{` + strings.Repeat(`"x":null,`, maxTokens) + `"name":"a"}`
	if got, text := newSociety().send("admin", "POST /tenants", bomb); got != http.StatusRequestEntityTooLarge {
		t.Errorf("got %d %s, want 413", got, text)
	}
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
