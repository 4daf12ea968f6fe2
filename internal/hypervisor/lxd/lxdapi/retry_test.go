package lxdapi_test

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

func TestDoRepeatsAfterAnInterfaceDisappears(t *testing.T) {
	// The message of Incus 6.0.4.
	const lost = `Failed to delete bridge children interfaces: Failed to run: ip -d -j link show veth4: exit status 1 (Device "veth4" does not exist.)`
	for _, c := range []struct {
		name, message      string
		failures, requests int32
		wantErr            bool
	}{
		{name: "twice", message: lost, failures: 2, requests: 3},
		{name: "each time", message: lost, failures: 100, requests: 10, wantErr: true},
		{name: "another error", message: `Network ACL "a" does not exist`, failures: 2, requests: 1, wantErr: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			var requests atomic.Int32
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				answer := map[string]string{"type": "sync"}
				if requests.Add(1) <= c.failures {
					w.WriteHeader(http.StatusInternalServerError)
					answer = map[string]string{"type": "error", "error": c.message}
				}
				if err := json.NewEncoder(w).Encode(answer); err != nil {
					t.Error(err)
				}
			}))
			defer server.Close()
			client := lxdapi.HTTPS(server.Listener.Addr().String(), &tls.Config{InsecureSkipVerify: true})
			defer client.Close()

			_, err := client.Do(t.Context(), http.MethodPost, lxdapi.Path("networks"), lxdapi.Network{Name: "br0"})
			if (err != nil) != c.wantErr || requests.Load() != c.requests {
				t.Errorf("got error %v after %d requests, want %d requests", err, requests.Load(), c.requests)
			}
		})
	}
}
