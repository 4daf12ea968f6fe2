package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// emptyManual answers with a status that no other GET request has.
type emptyManual struct{}

func (emptyManual) Serve(w http.ResponseWriter, _ *http.Request) error {
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func TestStrangersCanOnlyReadTheManual(t *testing.T) {
	f := newFixture(t)
	f.api.Manual = emptyManual{}
	for _, path := range []string{"/manual", "/manual/", "/manual/use/web"} {
		r := f.do("GET", path, "", nil)
		checkStatus(f, r, http.StatusNoContent)
		if got := r.Header.Get("Content-Security-Policy"); !strings.HasPrefix(got, "default-src 'none'") {
			t.Errorf("%s: got the policy %q, want the web page's", path, got)
		}
	}
	for _, method := range []string{"POST", "PUT", "PATCH", "DELETE"} {
		_ = f.refused(f.do(method, "/manual/use/web", "admin", nil), http.StatusMethodNotAllowed, model.CodeInvalidOperation)
	}
	for _, path := range []string{"/manuals", "/manual/../v1/tenants"} {
		_ = f.refused(f.do("GET", path, "", nil), http.StatusNotFound, model.CodeNotFound)
	}
	_ = f.refused(f.do("GET", "/v1/tenants", "", nil), http.StatusUnauthorized, model.CodeMissingAuthToken)
}

func TestReadersOfTheManualHaveTheirOwnLimit(t *testing.T) {
	f := frozen(t)
	f.api.Manual = emptyManual{}
	f.api.limits.manual.Burst, f.api.limits.logins.Burst = 1, 1
	checkStatus(f, f.do("GET", "/manual", "", nil), http.StatusNoContent)
	_ = f.refused(f.do("GET", "/manual", "", nil), http.StatusTooManyRequests, model.CodeTooManyRequests)
	checkStatus(f, f.do("POST", "/v1/auth/login", "", "{}"), http.StatusCreated)
}
