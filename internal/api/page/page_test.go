package page

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
)

var files = fstest.MapFS{
	"index.html":       {Data: []byte("index")},
	"assets/a-1.js":    {Data: []byte("plain")},
	"assets/a-1.js.gz": {Data: []byte("gzip")},
	"assets/a-1.js.br": {Data: []byte("br")},
}

func TestFile(t *testing.T) {
	for _, c := range []struct{ method, path, mode, want string }{
		{"GET", "/", "", "index.html"},
		{"GET", "/clusters/1", "navigate", "index.html"},
		{"GET", "/clusters/1", "", ""}, // Photon's route
		{"POST", "/tenants", "navigate", ""},
		{"GET", "/v1/openapi.json", "navigate", ""},
		{"HEAD", "/assets/a-1.js", "cors", "assets/a-1.js"},
		{"GET", "/assets/a-0.js", "navigate", ""},
		{"GET", "/assets", "", ""},
	} {
		r := httptest.NewRequest(c.method, c.path, nil)
		r.Header.Set("Sec-Fetch-Mode", c.mode)
		if got := File(files, r); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestServe(t *testing.T) {
	get := func(name, header, value string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
		r.Header.Set(header, value)
		if err := Serve(w, r, files, name); err != nil {
			t.Fatal(err)
		}
		return w
	}
	for accepted, want := range map[string]string{"": "plain", "gzip, br": "br", "br;q=0, gzip; q=0.5": "gzip"} {
		w := get("assets/a-1.js", "Accept-Encoding", accepted)
		if h := w.Header(); w.Body.String() != want || h.Get("Content-Encoding") != strings.TrimPrefix(want, "plain") ||
			!strings.Contains(h.Get("Content-Type"), "javascript") || !strings.Contains(h.Get("Cache-Control"), "immutable") {
			t.Errorf("%q: got %s with %v, want immutable JavaScript in the form %s", accepted, w.Body, h, want)
		}
	}
	h := get("index.html", "Accept-Encoding", "br").Header()
	if csp := h.Get("Content-Security-Policy"); !strings.HasPrefix(csp, "default-src 'none'") || strings.Contains(csp, "unsafe") || h.Get("Cache-Control") != "no-cache" {
		t.Errorf("got %v, want a strict policy and no-cache", h)
	}
	if got := get("index.html", "If-None-Match", h.Get("ETag")).Code; got != http.StatusNotModified {
		t.Errorf("with the ETag: got %d, want 304", got)
	}
}
