package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// maxWait is how long a test waits for an expected event.
const maxWait = 30 * time.Second

// eventually polls until ok returns true. It is for conditions without an event.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(maxWait); !ok(); <-tick.C {
		if time.Now().After(end) {
			t.Fatalf("timed out after %[2]s waiting for %[1]s", what, maxWait)
		}
	}
}

// imageFiles lists the directory of image files.
func (r *running) imageFiles(t *testing.T) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(r.dir, "images"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// startUpload sends the first half of an image. It returns the connection when the server
// has stored a part of the file.
func (r *running) startUpload(t *testing.T) *tls.Conn {
	t.Helper()
	token, err := os.ReadFile(filepath.Join(r.dir, "admin.token"))
	if err != nil {
		t.Fatal(err)
	}
	conn, err := tls.Dial("tcp", strings.TrimPrefix(r.url, "https://"), &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	image := archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 4<<20))
	head := "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"node\"\r\n\r\n"
	_, err = fmt.Fprintf(conn, "POST /v1/images HTTP/1.1\r\nHost: server\r\nAuthorization: Bearer %s\r\n"+
		"Content-Type: multipart/form-data; boundary=b\r\nContent-Length: %d\r\n\r\n%s%s",
		bytes.TrimSpace(token), len(head)+len(image)+len("\r\n--b--\r\n"), head, image[:len(image)/2])
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "a part of the upload on disk", func() bool {
		var size int64
		_ = filepath.WalkDir(filepath.Join(r.dir, "images"), func(_ string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				if info, err := e.Info(); err == nil {
					size += info.Size()
				}
			}
			return nil
		})
		return size >= 1<<20
	})
	return conn
}

func TestInterruptedUpload(t *testing.T) {
	r := start(t, Options{})
	if err := r.startUpload(t).NetConn().Close(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "nothing left of the upload", func() bool { return len(r.imageFiles(t)) == 0 })
	if images, err := r.client(t).Images.List(t.Context()); err != nil || len(images) != 0 {
		t.Errorf("images are recorded: %v, %v", images, err)
	}
	if _, err := r.client(t).Images.Create(t.Context(), "node", "ON_DEMAND", bytes.NewReader(archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 4<<20)))); err != nil {
		t.Errorf("the next upload: %v", err)
	}
}

// A server can crash after it stored an image file and before it created the record. The
// next start deletes only that file.
func TestStartDeletesUnrecordedImages(t *testing.T) {
	dir := t.TempDir()
	r := start(t, Options{DataDir: dir})
	if _, err := r.client(t).Images.Create(t.Context(), "node", "ON_DEMAND", bytes.NewReader(archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 1000)))); err != nil {
		t.Fatal(err)
	}
	recorded := r.imageFiles(t)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(dir, "images", "lost"), os.DirFS(filepath.Join(dir, "images", recorded[0]))); err != nil {
		t.Fatal(err)
	}
	r = start(t, Options{DataDir: dir})
	if left := r.imageFiles(t); len(left) != 1 || left[0] != recorded[0] {
		t.Errorf("got image files %v, want %v", left, recorded)
	}
}

// If the disk is full, changes fail with StorageFull. They work again when there is space.
func TestDiskFull(t *testing.T) {
	dir := t.TempDir()
	resize := func(flags uintptr, size string) error {
		return syscall.Mount("tmpfs", dir, "tmpfs", flags, "size="+size)
	}
	if err := resize(0, "1g"); errors.Is(err, syscall.EPERM) {
		t.Skip("needs permission to mount a tmpfs")
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	r := start(t, Options{DataDir: dir})
	c := r.client(t)
	image := archivetest.Kubernetes(t, bytes.Repeat([]byte{'x'}, 1<<20))
	// This is less than the free space that the store requires.
	if err := resize(syscall.MS_REMOUNT, "256m"); err != nil {
		t.Fatal(err)
	}
	full := types.ErrorOf(types.CodeStorageFull)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); !errors.Is(err, full) {
		t.Errorf("a tenant: %v", err)
	}
	if _, err := c.Images.Create(t.Context(), "node", "ON_DEMAND", bytes.NewReader(image)); !errors.Is(err, full) {
		t.Errorf("an image: %v", err)
	}
	if left := r.imageFiles(t); len(left) != 0 {
		t.Errorf("got image files %v, want none", left)
	}
	if tenants, err := c.Tenants.List(t.Context()); err != nil || len(tenants) != 0 {
		t.Errorf("reading: %v, %v", tenants, err)
	}
	if err := resize(syscall.MS_REMOUNT, "1g"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); err != nil {
		t.Errorf("a tenant, with space: %v", err)
	}
	if _, err := c.Images.Create(t.Context(), "node", "ON_DEMAND", bytes.NewReader(image)); err != nil {
		t.Errorf("an image, with space: %v", err)
	}
}

// A server that stops ends event streams immediately, and cancels an upload after
// DrainTimeout. It deletes the partial upload.
func TestStop(t *testing.T) {
	const drain = time.Second
	fleet := sim.New()
	t.Cleanup(fleet.Close)
	fleet.AddHost("slow", sim.DefaultFacts(4, 8<<30, 1<<40))
	fleet.Hook = func(ctx context.Context, _ sim.Call, _ sim.Moment) error {
		<-ctx.Done() // the host does not answer, so the task keeps running
		return ctx.Err()
	}
	r := startWith(t, fleet, Options{DrainTimeout: drain})
	c := r.client(t)
	task, err := c.Hosts.Create(t.Context(), "default", types.HostCreateSpec{Address: "slow", Driver: "sim", UsageTags: []string{"CLOUD"}})
	if err != nil {
		t.Fatal(err)
	}
	events := r.events(t, task.ID)
	r.startUpload(t)

	start := time.Now()
	followed := make(chan time.Duration, 1)
	go func() {
		_, _ = io.Copy(io.Discard, events)
		followed <- time.Since(start)
	}()
	if err := r.stop(); err != nil {
		t.Errorf("the server stopped with %v", err)
	}
	took := time.Since(start)
	if took < drain || took > drain+5*time.Second {
		t.Errorf("the server stopped after %s, want %s", took, drain)
	}
	if end := <-followed; end >= drain {
		t.Errorf("the event stream ended after %s, want immediately", end)
	}
	if left := r.imageFiles(t); len(left) != 0 {
		t.Errorf("got image files %v, want none", left)
	}
}

// events follows a task. It returns the stream when it has started.
func (r *running) events(t *testing.T, taskID string) io.Reader {
	t.Helper()
	token, err := os.ReadFile(filepath.Join(r.dir, "admin.token"))
	if err != nil {
		t.Fatal(err)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+"/v1/tasks/"+taskID+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+string(bytes.TrimSpace(token)))
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(transport.CloseIdleConnections)
	response, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	if _, err := io.ReadFull(response.Body, make([]byte, len(": following"))); err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("follow the task: got %s, %v; want 200", response.Status, err)
	}
	return response.Body
}
