package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// TestSeveralEndpoints checks that the client tries the next endpoint if one does
// not answer, and that it never sends a change twice.
func TestSeveralEndpoints(t *testing.T) {
	ca := newAuthority(t)
	var mu sync.Mutex
	var got []string
	record := func(name string, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		got = append(got, name+" "+r.Method+" "+string(body))
	}
	breaking := ca.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		record("breaking", r)
		panic(http.ErrAbortHandler)
	}))
	good := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		record("good", r)
		_, _ = io.WriteString(w, "{}")
	}))
	gone := ca.serve(http.NotFoundHandler())
	gone.Close()
	expect := func(what string, want ...string) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		if strings.Join(got, ",") != strings.Join(want, ",") {
			t.Errorf("%s: requests %q, want %q", what, got, want)
		}
		got = nil
	}

	c := ca.client(gone.URL, good.URL)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "a"}); err != nil {
		t.Error(err)
	}
	expect("change after a failed connection", `good POST {"name":"a"}`)
	if c.order.Of(c.endpoints)[0] != c.endpoints[1] {
		t.Error("the client does not prefer the endpoint that answered")
	}

	c = ca.client(breaking.URL, good.URL)
	if _, err := c.System.Version(t.Context()); err != nil {
		t.Error(err)
	}
	expect("read", "breaking GET ", "good GET ")

	c = ca.client(breaking.URL, good.URL)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "a"}); err == nil || !strings.Contains(err.Error(), breaking.URL) {
		t.Errorf("change on a broken connection: %v", err)
	}
	expect("change on a broken connection", `breaking POST {"name":"a"}`)

	// A server without its store has changed nothing, so the request may be sent again.
	lost := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		record("lost", r)
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"code":"StoreUnavailable","message":"lost touch"}`)
	}))
	c = ca.client(lost.URL, good.URL)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "a"}); err != nil {
		t.Error(err)
	}
	expect("change without a store", `lost POST {"name":"a"}`, `good POST {"name":"a"}`)
	c = ca.client(lost.URL, gone.URL)
	if _, err := c.System.Version(t.Context()); !errors.Is(err, types.ErrorOf(types.CodeStoreUnavailable)) {
		t.Errorf("got %v, want StoreUnavailable", err)
	}
	expect("read without a store", "lost GET ")

	// The client does not wait for a silent server if there is another one.
	silent := ca.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		record("silent", r)
		<-r.Context().Done()
	}))
	c = ca.client(silent.URL, good.URL)
	c.firstByte = time.Second // the good server needs some time, too
	if _, err := c.System.Version(t.Context()); err != nil {
		t.Error(err)
	}
	expect("read from a silent server", "silent GET ", "good GET ")

	c = ca.client(gone.URL)
	if _, err := c.System.Version(t.Context()); err == nil || !strings.Contains(err.Error(), gone.URL) {
		t.Errorf("got %v, want an error that names %s", err, gone.URL)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c = ca.client(good.URL, good.URL)
	if _, err := c.System.Version(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
	expect("cancelled read")
}

// TestFollowTaskByPolling checks that the client polls if a proxy swallows the
// events, and continues after a short outage.
func TestFollowTaskByPolling(t *testing.T) {
	ca := newAuthority(t)
	var polls, streams atomic.Int32
	server := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/events") {
			streams.Add(1)
			return // like a proxy that swallows the events
		}
		switch polls.Add(1) {
		case 1:
			_, _ = io.WriteString(w, `{"id":"t","state":"STARTED"}`)
		case 2:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			_, _ = io.WriteString(w, `{"id":"t","state":"COMPLETED"}`)
		}
	}))
	var seen []types.TaskState
	task, err := ca.client(server.URL).Tasks.Wait(t.Context(), "t", func(t types.Task) { seen = append(seen, t.State) })
	if err != nil || task.State != types.TaskCompleted || len(seen) != 2 || streams.Load() != 1 {
		t.Errorf("%+v, %v, seen %v, %d streams", task, err, seen, streams.Load())
	}
}
