package source

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// busyServer answers with its statuses, and then with the file.
type busyServer struct{ statuses []int }

func (s *busyServer) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if len(s.statuses) > 0 {
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(s.statuses[0])
		s.statuses = s.statuses[1:]
	}

	return w.Result(), nil
}

func TestDownloadWaitsForABusyServer(t *testing.T) {
	for _, c := range []struct {
		statuses       []int
		failure, waits int
	}{
		{[]int{429, 503, 500, 502}, 0, 4},
		{[]int{503, 404}, 404, 1},
		{slices.Repeat([]int{503}, 100), 503, 5},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, failure := time.Now(), 0
			client := &http.Client{Transport: &busyServer{c.statuses}}
			err := Download(t.Context(), client, "http://127.0.0.1/db", nil, func(io.Reader) error { return nil })
			if answer, ok := errors.AsType[*StatusError](err); ok {
				failure = answer.Code
			} else {
				check(t, err)
			}

			if waited := time.Since(began); failure != c.failure || waited != time.Duration(c.waits)*30*time.Second {
				t.Errorf("%v: got status %d after %v, want %d after %d pauses of 30s", c.statuses[:2], failure, waited, c.failure, c.waits)
			}
		})
	}
}
