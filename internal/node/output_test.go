package node

import (
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// clientOf returns a client with one controller for each handler.
func clientOf(t *testing.T, handlers ...http.HandlerFunc) *Client {
	t.Helper()
	var boot bootstrap.Bootstrap
	for _, h := range handlers {
		server := httptest.NewUnstartedServer(h)
		server.EnableHTTP2 = true
		server.StartTLS()
		t.Cleanup(server.Close)
		boot.ControllerURLs = append(boot.ControllerURLs, server.URL)
		boot.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	}
	c, err := NewClient(boot, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestUploadOfOutput(t *testing.T) {
	var complete atomic.Int64
	take := func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, http.MaxBytesReader(w, r.Body, 4<<20))
		if err != nil {
			refuseScript(w, model.Errorf(model.CodeQuotaError, "too large"))
			return
		}
		complete.Add(n)
	}
	x := &executor{runner: processes{}, client: clientOf(t, http.NotFound, take)}
	for script, want := range map[string]string{
		"head -c 3000000 /dev/zero":                   "<nil>",
		"echo half; echo disk failed >&2; exit 1":     "disk failed",
		"echo half; exec >&-; echo late >&2; kill $$": "late",
		"yes": "too large",
	} {
		o := x.uploadOutput(t.Context(), &plan.Transfer{BackupID: "b", Upload: true, From: &plan.Command{Argv: []string{"sh", "-c", script}}})
		if got := fmt.Sprint(o.err, o.detail); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
	if got := complete.Load(); got != 3000000 {
		t.Errorf("got %d bytes in complete uploads, want only those of the command that succeeded", got)
	}
}

func TestToolReachesTheControllers(t *testing.T) {
	var stored sync.Map
	missing := func(w http.ResponseWriter, _ *http.Request) {
		refuseScript(w, model.Errorf(model.CodeBackupNotFound, "no such file"))
	}
	keep := func(w http.ResponseWriter, r *http.Request) {
		switch content, found := stored.Load(r.URL.Path); {
		case r.Method != http.MethodGet:
			body, _ := io.ReadAll(r.Body)
			stored.Store(r.URL.Path, string(body))
		case r.URL.Path == wire.PathBackup+"cut":
			w.Header().Set("Content-Length", "7")
			_, _ = io.WriteString(w, "con")
		case found:
			_, _ = fmt.Fprint(w, content)
		default:
			missing(w, r)
		}
	}
	t.Chdir(t.TempDir()) // the path of a socket must be short
	var serving sync.WaitGroup
	serving.Go(listenForScripts(t.Context(), "."+BackupSocket, clientOf(t, missing, keep), slog.New(slog.DiscardHandler)))
	t.Cleanup(serving.Wait)
	if err := os.WriteFile("file", []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	tool := Tool{Socket: "." + BackupSocket, Err: io.Discard}
	for _, tt := range []struct{ args, want string }{
		{"changes get a", "1 "}, {"changes put a file", "0 "}, {"changes get a", "0 content"}, {"changes put b nothing", "2 "},
		{"changes mark 1800000000 a", "0 "}, {"changes await", "0 a\n"}, {"backup cut", "2 "}, {"changes", "2 "},
	} {
		var out strings.Builder
		tool.Out = &out
		if got := fmt.Sprint(tool.Run(t.Context(), strings.Fields(tt.args)), " ", &out); got != tt.want {
			t.Errorf("%s: got the status and output %q, want %q", tt.args, got, tt.want)
		}
	}

	stored.Store(wire.PathPlan, "the cluster's keys")
	for _, path := range []string{wire.PathPlan, wire.PathChanges + "../plan"} {
		if err := tool.call(t.Context(), http.MethodGet, path, nil, io.Discard); err == nil {
			t.Errorf("%s: got an answer, want the socket to refuse it", path)
		}
	}
	if info, err := os.Stat(filepath.Dir(tool.Socket)); err != nil || info.Mode().Perm()&0o007 != 0 {
		t.Errorf("got the directory %v, %v, want one that others cannot enter", info, err)
	}
}
