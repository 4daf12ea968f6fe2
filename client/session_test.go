package client

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

func TestSessionRenewsItself(t *testing.T) {
	var renewals atomic.Int32
	ca := newAuthority(t)
	c := ca.client(ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.URL.Path == loginPath && strings.Contains(string(body), "the refresh token"):
			fmt.Fprintf(w, `{"accessToken":"%d"}`, renewals.Add(1))
		case r.Header.Get("Authorization") == fmt.Sprint("Bearer ", renewals.Load()) && strings.Contains(string(body), "acme"):
			fmt.Fprint(w, "{}")
		default:
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"code":"ExpiredAuthToken"}`)
		}
	})).URL)
	var saved string
	c.session.refreshToken, c.session.refreshed = "the refresh token", func(t types.Token) { saved += t.AccessToken }
	var requests sync.WaitGroup
	for range 5 {
		requests.Go(func() {
			if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
	if _, err := c.Images.Create(t.Context(), "i", "EAGER", strings.NewReader("acme")); err != nil || saved != "12" {
		t.Errorf("got tokens %q, %v; want one for all requests and one before the upload", saved, err)
	}
}

func TestThrottledClientWaits(t *testing.T) {
	t.Parallel()
	var posts atomic.Int32
	ca := newAuthority(t)
	c := ca.client(ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/events") || r.Method == http.MethodPost && posts.Add(1) == 1 {
			w.WriteHeader(http.StatusTooManyRequests)
			fmt.Fprint(w, `{"code":"TooManyRequests","data":{"retryAfter":"1"}}`)
			return
		}
		fmt.Fprint(w, `{"id":"1","state":"COMPLETED"}`)
	})).URL)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); err != nil {
		t.Errorf("got %v, want a second attempt", err)
	}
	if _, err := c.Tasks.Wait(t.Context(), "1", nil); err != nil {
		t.Errorf("got %v, want polling instead of the refused stream", err)
	}
}

func TestClientWaitsAsLongAsAProxySays(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	ca := newAuthority(t)
	c := ca.client(ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/later"), strings.HasSuffix(r.URL.Path, "/login"):
			w.Header().Set("Retry-After", map[bool]string{true: "3600", false: "60"}[r.Method == http.MethodGet])
			w.WriteHeader(http.StatusTooManyRequests)
		case requests.Add(1) == 1:
			w.Header().Set("Retry-After", "2")
			http.Error(w, "slow down", http.StatusTooManyRequests)
		default:
			fmt.Fprint(w, `{"id":"1"}`)
		}
	})).URL)

	var waits []time.Duration
	c.patience.waiting = func(d time.Duration) { waits = append(waits, d) }
	if _, err := c.Files.Plan(t.Context(), types.FileSet{Name: "set"}); err != nil {
		t.Errorf("got %v, want a second attempt", err)
	}
	if _, err := c.Tenants.Get(t.Context(), "later"); err == nil {
		t.Error("got no error for a wait beyond the limit")
	}
	if _, err := c.Auth.Login(t.Context(), types.LoginSpec{Username: "ada"}); err == nil {
		t.Error("got no error for a throttled login")
	}

	if len(waits) != 1 || waits[0] != 2*time.Second {
		t.Errorf("got the waits %v, want only 2s", waits)
	}
}
