package lxdapi

import (
	"bytes"
	"io"
	"net/http"
	"testing"
)

// FuzzDecode decodes answers from any server, which may not be an LXD.
func FuzzDecode(f *testing.F) {
	f.Add(200, []byte(`{"type":"sync","status_code":200,"metadata":{}}`))
	f.Add(400, []byte(`{"type":"error","error":"no","error_code":400}`))
	f.Add(200, []byte(`{"type":7}`))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		a, err := decode(&http.Response{StatusCode: status, Status: "?", Body: io.NopCloser(bytes.NewReader(body))})
		if (a.Type == "error") && err == nil {
			t.Errorf("got no error for %s", body)
		}
	})
}
