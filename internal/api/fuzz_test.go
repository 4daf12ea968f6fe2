package api

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// checkAnswer checks that an answer is a success or a complete error.
func checkAnswer(t *testing.T, w *httptest.ResponseRecorder) {
	t.Helper()
	var e model.Error
	switch {
	case w.Code >= http.StatusInternalServerError:
		t.Errorf("got status %d, want less than 500: %s", w.Code, w.Body)
	case w.Code >= http.StatusBadRequest:
		if err := json.Unmarshal(w.Body.Bytes(), &e); err != nil || e.Code == "" || e.Message == "" || e.Code == model.CodeInternalError {
			t.Errorf("status %d: got %s, want an error with code and message", w.Code, w.Body)
		}
	}
}

// A node can only send reports for itself, and no body can make the server fail.
func FuzzNodeBodies(f *testing.F) {
	paths := []string{wire.PathReport, wire.PathHeartbeat, wire.PathRenew, wire.PathRegister}
	for i := range paths {
		f.Add(i, []byte(`{"nodeId":"1","token":"once","csr":"CSR"}`))
		f.Add(i, []byte(`{"nodeId":"2"}`))
		f.Add(i, []byte(`{"nodeId":"1","planHash":"x","results":[{"id":"a","hash":"b","state":"FAILED","attempts":1e9}],"facts":{"memory":-1}}`))
		f.Add(i, []byte(`{"NODEID":"2","nodeId":"1"} {}`))
	}
	node := &fakeNodes{}
	handler := unlimited(newConfig(f.Context(), &calls{}, node, &strings.Builder{}))
	connection := &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: "node-1"}}}}}
	f.Fuzz(func(t *testing.T, target int, body []byte) {
		if target < 0 || target >= len(paths) {
			return
		}
		node.reports = nil
		r := httptest.NewRequest("POST", paths[target], strings.NewReader(string(body)))
		r.TLS = connection
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		checkAnswer(t, w)
		for _, report := range node.reports {
			if report.NodeID != "1" || w.Code != http.StatusOK {
				t.Errorf("status %d: the server accepted a report of node %q from node 1", w.Code, report.NodeID)
			}
		}
	})
}

// A caller without a valid token has access to public routes only, whatever the path,
// query or headers.
func FuzzStrangers(f *testing.F) {
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		f.Add(method, path, "Bearer bad", "")
	}
	f.Add("GET", "/v1/tenants/../hosts", "bearer user", "a/b")
	f.Add("GET", "/v1//flavors?pageSize=%zz", "Basic YWRtaW46YWRtaW4=", "\x00")
	f.Add("TRACE", "/v1/tenants;a=b", "Bearer \xff admin", strings.Repeat("x", 65))
	ops, log := &calls{}, &strings.Builder{}
	api := newServer(newConfig(f.Context(), ops, &fakeNodes{}, log))
	handler := api.handler()
	isPublic, routes := map[string]bool{}, http.NewServeMux()
	for _, rt := range api.routes {
		isPublic[rt.pattern] = rt.audience == public || rt.audience == login
		routes.Handle(rt.pattern, http.NotFoundHandler())
	}
	// Photon's paths are public if they lead to a public route.
	isOpen := func(r *http.Request) bool {
		path := strings.TrimRight(r.URL.Path, "/")
		for _, ours := range []string{r.URL.Path, path, "/v1" + path, strings.Replace(path, "/system/auth", "/auth", 1)} {
			at := r.Clone(r.Context())
			at.URL.Path, at.URL.RawPath = ours, ""
			if _, pattern := routes.Handler(at); isPublic[pattern] {
				return true
			}
		}
		return false
	}
	f.Add("GET", "/auth/", "", "")
	f.Add("GET", "/v1/system/auth", "", "")
	f.Add("GET", "/tenants", "", "")
	f.Fuzz(func(t *testing.T, method, target, authorization, id string) {
		if strings.HasSuffix(authorization, " user") || strings.HasSuffix(authorization, " admin") {
			return // these tokens are valid
		}
		r, err := http.NewRequest(method, "https://server/"+strings.TrimPrefix(target, "/"), http.NoBody)
		if err != nil {
			return
		}
		r.RequestURI = r.URL.RequestURI()
		r.Header.Set("Authorization", authorization)
		r.Header.Set("REQUEST-ID", id)
		w := httptest.NewRecorder()
		log.Reset()
		handler.ServeHTTP(w, r)
		if checkAnswer(t, w); t.Failed() {
			t.Logf("%s %q: %s", method, target, log)
		}
		if w.Code < 300 && !isOpen(r) {
			t.Errorf("%s %s with Authorization %q: got status %d, want a refusal", method, target, authorization, w.Code)
		}
		if calls := ops.all(); len(calls) > 0 {
			t.Fatalf("an unauthenticated request called %v", calls)
		}
	})
}
