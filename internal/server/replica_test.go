package server

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// The id of a replica belongs to its data directory. Only one process can use the directory
// at a time.
func TestReplicaID(t *testing.T) {
	dir := t.TempDir()
	first, release, err := replicaID(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := replicaID(dir); err == nil || !strings.Contains(err.Error(), dir) {
		t.Errorf("second process: got %v, want an error with the directory", err)
	}
	release()
	again, release, err := replicaID(dir)
	if err != nil || again != first {
		t.Errorf("second start: want id %q, got %q, %v", first, again, err)
	}
	release()
	if err := os.WriteFile(filepath.Join(dir, "replica.id"), []byte("invalid"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := replicaID(dir); err == nil || !strings.Contains(err.Error(), "replica.id") {
		t.Errorf("invalid id: got %v, want an error with the file name", err)
	}
	other, release, err := replicaID(t.TempDir())
	if err != nil || other == first {
		t.Errorf("other directory: got id %q, %v; want another id", other, err)
	}
	release()
}

// Only replicas of the same installation can download image files.
func TestImageDownload(t *testing.T) {
	endpoint, _ := startEtcd(t)
	key := filepath.Join(t.TempDir(), "seal.key")
	r := start(t, Options{EtcdEndpoints: []string{endpoint}, SealKey: key})
	task, err := r.client(t).Images.Create(t.Context(), "node", "ON_DEMAND", bytes.NewReader(archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 100))))
	if err != nil {
		t.Fatal(err)
	}
	sealer, err := store.NewFileSealer(key)
	if err != nil {
		t.Fatal(err)
	}
	st, err := store.Open(t.Context(), store.Options{Endpoints: []string{endpoint}, Sealer: sealer})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	ours, err := loadIdentity(t.Context(), st, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	file := func(i *identity, id string) ([]byte, error) {
		f, err := peers{i, "another"}.ImageFile(t.Context(), []string{"https://127.0.0.1:1", r.url}, id)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return io.ReadAll(f)
	}
	got, err := file(ours, task.Entity.ID)
	if err != nil || !bytes.Equal(got, archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 100))) {
		t.Errorf("got %d bytes, %v; want the image", len(got), err)
	}
	if _, err := file(ours, "none"); !errors.Is(err, model.ErrorOf(model.CodeImageNotFound)) {
		t.Errorf("unknown image: got %v, want ImageNotFound", err)
	}
	now := time.Now()
	if _, err := file(installation(t, &now), task.Entity.ID); err == nil {
		t.Error("a replica accepted the certificate of another installation")
	}

	// The certificate of a node is valid, but does not allow downloads.
	pair, err := ours.cas.First.Issue(pki.Leaf{CommonName: "node", Organization: []string{nodes.Organization}, Client: true}, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	node := &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: ours.cas.First.Pool(), Certificates: []tls.Certificate{certificate}},
	}}
	defer node.CloseIdleConnections()
	response, err := node.Get(r.url + api.PathReplicaImage + task.Entity.ID)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != http.StatusForbidden {
		t.Errorf("node: got %s, want 403", response.Status)
	}
}
