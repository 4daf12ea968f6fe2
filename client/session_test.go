package client

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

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
