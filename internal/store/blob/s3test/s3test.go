// Package s3test runs a real S3 server, SeaweedFS, for tests. `hack/install test` installs it.
package s3test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

const (
	program   = "/usr/local/lib/pleiad-test/seaweedfs-4.18"
	bucket    = "backups"
	accessKey = "pleiad"
	secretKey = "secret-key-of-the-test-bucket"

	identities = `{"identities": [{"name": "pleiad", "actions": ["Admin", "Read", "Write", "List"],
		"credentials": [{"accessKey": "` + accessKey + `", "secretKey": "` + secretKey + `"}]}]}`
)

// Server has one bucket, and listens only on loopback.
type Server struct {
	// Spec gives access to the bucket.
	Spec   model.BackupStorageSpec
	client *minio.Client
	front  *strict
}

// Start returns a server that takes files. It stops with the test.
func Start(t testing.TB) *Server {
	t.Helper()
	dir, address := t.TempDir(), porttest.Loopback(t)
	must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := []string{"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=1024", "-volume.max=64", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0", "-s3.port=" + portOf(address)}
	for _, name := range []string{"master.port", "volume.port", "filer.port", "master.port.grpc", "volume.port.grpc", "filer.port.grpc", "s3.port.grpc"} {
		args = append(args, fmt.Sprintf("-%s=%s", name, portOf(porttest.Loopback(t))))
	}
	var log bytes.Buffer
	life, kill := context.WithCancel(context.Background())
	cmd := exec.CommandContext(life, program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}, &log
	stop := func() { kill(); _ = cmd.Wait() }
	t.Cleanup(stop)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; run hack/install test", err)
	}

	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, ""), MaxRetries: 1})
	must(t, err)
	s := &Server{client: client, front: newStrict(address)}
	listener := httptest.NewServer(s.front)
	t.Cleanup(func() {
		listener.CloseClientConnections()
		listener.Close()
	})
	s.Spec = model.BackupStorageSpec{URL: listener.URL + "/" + bucket, AccessKey: accessKey, SecretKey: secretKey}

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for err := s.try(ctx); err != nil; err = s.try(ctx) {
		if !retry.Pause(ctx, 100*time.Millisecond) {
			stop()
			t.Fatalf("SeaweedFS does not start: %v\n%s", err, &log)
		}
	}
	return s
}

// RefuseParts makes all later uploads in parts fail at their end.
func (s *Server) RefuseParts() { s.front.refusesParts.Store(true) }

// Break makes it refuse all later requests.
func (s *Server) Break() { s.front.broken.Store(true) }

// KeepVersions turns versioning on. A lifecycle rule expires old versions after so many days, unless that is 0.
func (s *Server) KeepVersions(t testing.TB, days int) {
	t.Helper()
	must(t, s.client.EnableVersioning(t.Context(), bucket))
	if days == 0 {
		return
	}

	expiry := lifecycle.NoncurrentVersionExpiration{NoncurrentDays: lifecycle.ExpirationDays(days)}
	rules := []lifecycle.Rule{{ID: "old", Status: "Enabled", NoncurrentVersionExpiration: expiry}}
	must(t, s.client.SetBucketLifecycle(t.Context(), bucket, &lifecycle.Configuration{Rules: rules}))
}

// Remove deletes an object behind Pleiad's back.
func (s *Server) Remove(t testing.TB, key string) {
	t.Helper()
	must(t, s.client.RemoveObject(t.Context(), bucket, key, minio.RemoveObjectOptions{}))
}

func (s *Server) try(ctx context.Context) error {
	_ = s.client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}) // it may exist
	if _, err := s.client.PutObject(ctx, bucket, "ready", bytes.NewReader(make([]byte, 1<<20)), 1<<20, minio.PutObjectOptions{}); err != nil {
		return err
	}
	return s.client.RemoveObject(ctx, bucket, "ready", minio.RemoveObjectOptions{})
}

// Keys returns the keys with a prefix, including those of unfinished uploads.
func (s *Server) Keys(t testing.TB, prefix string) (keys []string) {
	t.Helper()
	for o := range s.client.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		must(t, o.Err)
		keys = append(keys, o.Key)
	}
	for u := range s.client.ListIncompleteUploads(t.Context(), bucket, prefix, true) {
		must(t, u.Err)
		keys = append(keys, u.Key)
	}
	return keys
}

// Content returns an object as it is stored.
func (s *Server) Content(t testing.TB, key string) string {
	t.Helper()
	object, err := s.client.GetObject(t.Context(), bucket, key, minio.GetObjectOptions{})
	must(t, err)
	content, err := io.ReadAll(object)
	must(t, errors.Join(err, object.Close()))
	return string(content)
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
