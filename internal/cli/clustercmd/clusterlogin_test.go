package clustercmd

import (
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
)

func TestLoginOutlastsAnElection(t *testing.T) {
	var requests atomic.Int32
	cluster := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			http.Error(w, "leadership lost", http.StatusInternalServerError)
			return
		}
		_, _ = io.WriteString(w, `{"id": "token"}`)
	}))
	defer cluster.Close()
	credential := &types.ClusterCredential{CA: input.PEM([]*x509.Certificate{cluster.Certificate()})}
	if got, err := logInToCluster(t.Context(), types.ClientLogin{URL: cluster.URL, Field: "id"}, credential); got != "token" {
		t.Errorf("got %q and %v, want the token of the second attempt", got, err)
	}
}
