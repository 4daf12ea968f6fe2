package client

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

// FuzzEndpoint checks that an accepted endpoint is an https URL with a host, and
// that parsing its text again gives the same URL.
func FuzzEndpoint(f *testing.F) {
	for _, s := range []string{
		"https://100.64.0.1:8443", "100.64.0.1", "host", "host:8443/prefix/", "http://a", "https://a@b", "https://a?b", "https://a#b",
		"https://[fd00::1]:8443", "https://[fd00::1%25eth0]", "https:///x", "a b", "%", "https://a:b", "",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := parseEndpoint(text)
		if err != nil {
			return
		}
		if u.Scheme != "https" || u.Hostname() == "" || strings.HasSuffix(u.Path, "/") {
			t.Errorf("%q was parsed as %v", text, u)
		}
		if again, err := parseEndpoint(u.String()); err != nil || again.String() != u.String() {
			t.Errorf("%q was parsed as %v, and that as %v, %v", text, u, again, err)
		}
	})
}

// FuzzAnswer checks that any response other than a success becomes an error with a code and a message.
func FuzzAnswer(f *testing.F) {
	f.Add(200, []byte(`{"id":"1","state":"COMPLETED","steps":[{"errors":[{"code":"X"}]}]}`))
	f.Add(404, []byte(`{"code":"TaskNotFound","message":"there is none","data":{"id":"1"}}`))
	f.Add(502, []byte(`<html>`))
	f.Add(500, []byte(`{"code":7}`))
	f.Add(400, []byte(`null`))
	f.Add(300, []byte(``))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		answer := func() *http.Response {
			return &http.Response{StatusCode: status, Status: "?", Header: http.Header{}, Body: io.NopCloser(bytes.NewReader(body))}
		}
		err := responseError(answer())
		if (err != nil) != (status >= 300) {
			t.Fatalf("status %d: %v", status, err)
		}
		if err != nil {
			var e *types.Error
			if !errors.As(err, &e) || e.Code == "" || e.Error() == "" {
				t.Errorf("status %d: got %+v, want a code and a message", status, e)
			}
			return
		}
		var task types.Task
		_ = decode(answer(), &task) // may fail, but must not panic
	})
}
