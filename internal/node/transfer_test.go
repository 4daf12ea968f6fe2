package node

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A transfer skips a controller that does not have the file, and one that fails halfway.
func TestTransferTriesAllControllers(t *testing.T) {
	uploaded := make(chan []byte, 1)
	working := http.NewServeMux()
	working.HandleFunc("GET "+wire.PathBackup+"b", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "content") })
	working.HandleFunc("PUT "+wire.PathBackup+"b", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(io.LimitReader(r.Body, r.ContentLength))
		uploaded <- body
	})
	truncating := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "7")
		_, _ = io.WriteString(w, "con")
	}
	var boot bootstrap.Bootstrap
	for _, h := range []http.HandlerFunc{http.NotFound, truncating, working.ServeHTTP} {
		server := httptest.NewTLSServer(h)
		defer server.Close()
		boot.ControllerURLs = append(boot.ControllerURLs, server.URL)
		boot.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	}
	c, err := NewClient(boot, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	path := filepath.Join(t.TempDir(), "file")
	err = c.transfer(t.Context(), &plan.Transfer{BackupID: "unknown"}, path)
	if left, _ := os.ReadDir(filepath.Dir(path)); err == nil || len(left) > 0 {
		t.Errorf("got the error %v and the files %v, want an error and no files", err, left)
	}
	for _, upload := range []bool{false, true} {
		if err := c.transfer(t.Context(), &plan.Transfer{BackupID: "b", Upload: upload}, path); err != nil {
			t.Fatal(err)
		}
	}
	if got := <-uploaded; string(got) != "content" {
		t.Errorf("got %q after a download and an upload, want \"content\"", got)
	}
}
