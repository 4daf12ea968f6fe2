package clustercmd

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

func TestMonitoringProxy(t *testing.T) {
	store := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.URL.Path, " ", r.Header.Get("Authorization"), r.Header.Get("Cookie"))
	}))
	defer store.Close()
	ca, issued := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: store.Certificate().Raw}), 0
	m, err := client.NewMonitoring(t.Context(), func(context.Context) (*types.ClusterCredential, error) {
		expires := time.Now().AddDate(0, 0, issued) // the first token must be renewed at once
		issued++
		return &types.ClusterCredential{Endpoint: store.URL, CA: string(ca), Token: fmt.Sprint("token-", issued), ExpiresTime: expires.UnixMilli()}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	prefix, proxy := monitoringProxy(m)
	for path, want := range map[string]string{
		prefix + "/vmui/":   "/vmui/ Bearer token-2",
		prefix + "/select/": "/select/ Bearer token-2",
		"/vmui/":            "404 page not found\n",
	} {
		r, w := httptest.NewRequest("GET", path, nil), httptest.NewRecorder()
		r.Header.Set("Cookie", "session=secret")
		if proxy.ServeHTTP(w, r); w.Body.String() != want {
			t.Errorf("%s: got %q, want %q", path, w.Body, want)
		}
	}
}
