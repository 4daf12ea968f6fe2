package node

import (
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// This test sends no request.
func TestOnlyNewInstancesAskTheMetadataService(t *testing.T) {
	const vendor = "/sys/class/dmi/id/sys_vendor"
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"an instance":                {map[string]string{vendor: "Amazon EC2\n"}, ec2Metadata},
		"another VM":                 {map[string]string{vendor: "QEMU\n"}, ""},
		"a container on an instance": {map[string]string{vendor: "Amazon EC2\n", "/run/systemd/container": "lxc"}, ""},
		"an instance that restarts":  {map[string]string{vendor: "Amazon EC2\n", "/etc/systemd/network/05-pleiad-0.network": ""}, ""},
	} {
		root := t.TempDir()
		for path, content := range c.files {
			must(writeFile(filepath.Join(root, path), []byte(content), 0o600))(t)
		}
		if got := (ec2Instance{network: &network{root: root}}).service(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestInstanceReadsItsUserData(t *testing.T) {
	root, userData := t.TempDir(), largeUserData(t)
	var requests atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, noAddress := os.Stat(filepath.Join(root, dhcpFile))
		switch {
		case noAddress != nil, requests.Add(1) == 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.Method == http.MethodPut && r.Header.Get("X-aws-ec2-metadata-token-ttl-seconds") != "":
			_, _ = w.Write([]byte("token"))
		case r.URL.Path == "/latest/user-data" && r.Header.Get("X-aws-ec2-metadata-token") == "token":
			_, _ = w.Write(userData)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	defer service.Close()
	b, err := ec2Instance{&network{root: root, runner: &programs{}, log: slog.New(slog.DiscardHandler)}, service.URL}.read(t.Context())
	if err != nil || b.NodeID != "n1" {
		t.Errorf("got node %q, error %v; want n1", b.NodeID, err)
	}
	if _, err := os.Stat(filepath.Join(root, dhcpFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v for %s, want it removed", err, dhcpFile)
	}
}
