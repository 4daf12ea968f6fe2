package server

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// The server checks the store at most once per second, whatever the number of requests.
func TestHealthIsCached(t *testing.T) {
	now, probes, failure := wholeSeconds(), 0, error(nil)
	life, end := context.WithCancel(t.Context())
	h := &health{life: life, clock: func() time.Time { return now }, probe: func(ctx context.Context) error {
		if deadline, ok := ctx.Deadline(); !ok || time.Until(deadline) > healthTimeout {
			t.Errorf("got deadline %v, want at most healthTimeout", deadline)
		}
		if ctx.Err() != nil {
			t.Error("the check uses the cancelled context of the request")
		}
		probes++
		return failure
	}}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	check := func(wantProbes int, want error) {
		t.Helper()
		err := h.check(cancelled)
		if (want == nil) != (err == nil) || want != nil && !errors.Is(err, want) || probes != wantProbes {
			t.Errorf("got %d checks and error %v, want %d checks and %v", probes, err, wantProbes, want)
		}
	}
	check(1, nil)
	failure = errors.New("no response from etcd")
	now = now.Add(healthCached - 1)
	check(1, nil)
	now = now.Add(1)
	check(2, model.ErrorOf(model.CodeStoreUnavailable))
	check(2, failure)
	failure = model.Errorf(model.CodeStorageFull, "the disk is full")
	now = now.Add(healthCached)
	check(3, model.ErrorOf(model.CodeStorageFull))
	failure = nil
	now = now.Add(healthCached)
	check(4, nil)
	end()
	check(4, model.ErrorOf(codeStopping))
}

// A server without its store reports that it is not healthy, within healthTimeout.
func TestStoreUnavailable(t *testing.T) {
	t.Parallel()
	endpoint, stopEtcd := startEtcd(t)
	r := start(t, Options{EtcdEndpoints: []string{endpoint}})
	public := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer public.CloseIdleConnections()
	health := func() (int, string) {
		t.Helper()
		start := time.Now()
		response, err := public.Get(r.url + "/healthz")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > healthTimeout+5*time.Second {
			t.Errorf("/healthz took %s", took)
		}
		return response.StatusCode, strings.TrimSpace(string(text))
	}
	if status, text := health(); status != http.StatusOK || text != `{"status":"ok"}` {
		t.Errorf("got %d %s, want 200 ok", status, text)
	}
	stopEtcd()
	eventually(t, "status StoreUnavailable", func() bool {
		status, text := health()
		return status == http.StatusServiceUnavailable && text == `{"status":"error","code":"StoreUnavailable"}`
	})
}
