package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/pleiad/pleiad/internal/model"
)

func TestDataDirInUse(t *testing.T) {
	o := embedded(t)
	open(t, o)
	if _, err := Open(testContext(t), o); !errors.Is(err, syscall.EWOULDBLOCK) {
		t.Fatalf("second Open of a data directory: got error %v, want EWOULDBLOCK", err)
	}
}

func TestBadOptions(t *testing.T) {
	good := embedded(t)
	for name, spoil := range map[string]func(*Options){
		"no sealer":    func(o *Options) { o.Sealer = nil },
		"no location":  func(o *Options) { o.DataDir = "" },
		"prefix":       func(o *Options) { o.Prefix = "/x" },
		"data dir":     func(o *Options) { o.DataDir = filepath.Join(o.DataDir, "key", "x") },
		"bad endpoint": func(o *Options) { o.Endpoints = []string{"http://a b:1"} },
	} {
		o := good
		if err := os.WriteFile(filepath.Join(o.DataDir, "key"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		spoil(&o)
		ctx, cancel := context.WithTimeout(testContext(t), time.Second)
		if _, err := Open(ctx, o); err == nil {
			t.Errorf("%s: Open succeeded, want an error", name)
		}
		cancel()
	}
}

// TestNoSocket checks that the embedded etcd opens no listening sockets.
func TestNoSocket(t *testing.T) {
	before := listening(t)
	open(t, embedded(t))
	if after := listening(t); after != before {
		t.Fatalf("got %d listening sockets, want %d as before", after, before)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if listening(t) != before+1 {
		t.Fatal("this test cannot detect listening sockets")
	}
}

// listening returns the number of listening sockets of this process.
func listening(t *testing.T) (n int) {
	listens := map[string]bool{}
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Skip(err)
		}
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > 9 && f[3] == "0A" {
				listens["socket:["+f[9]+"]"] = true
			}
		}
	}
	text, err := os.ReadFile("/proc/net/unix")
	if err != nil {
		t.Skip(err)
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 6 && f[3] == "00010000" {
			listens["socket:["+f[6]+"]"] = true
		}
	}
	fds, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip(err)
	}
	for _, fd := range fds {
		if target, err := os.Readlink("/proc/self/fd/" + fd.Name()); err == nil && listens[target] {
			n++
		}
	}
	return n
}

// TestMinFree checks that writes fail before the disk is full, while reads still work.
func TestMinFree(t *testing.T) {
	s := open(t, embedded(t))
	put(t, s, "a", 1)
	s.etcd.minFree = 1 << 60
	for _, group := range []string{"", "g"} {
		_, err := s.Update(testContext(t), group, func(tx *Tx) error { return accounts.Put(tx, &account{ID: "b"}) })
		if !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
			t.Fatalf("write without free space: got error %v, want StorageFull", err)
		}
	}
	must(t, s, func(tx *Tx) error {
		_, err := accounts.Get(tx, "a")
		return err
	})
}

// TestMinFreeReserve checks that updates which help to free space may use the reserve.
func TestMinFreeReserve(t *testing.T) {
	s := open(t, embedded(t))
	put(t, s, "a", 1)
	var fs syscall.Statfs_t
	if err := syscall.Statfs(s.etcd.dataDir, &fs); err != nil {
		t.Fatal(err)
	}
	s.etcd.minFree = 2 * fs.Bavail * uint64(fs.Bsize)
	owner, err := openSession(t, s, "me", time.Second).Campaign(testContext(t), "test", "me")
	if err != nil {
		t.Fatal(err)
	}
	change := func(tx *Tx) error { return accounts.Put(tx, &account{ID: "a", Limit: 2}) }
	if _, err := s.Update(testContext(t), "", change); !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
		t.Errorf("normal update: got error %v, want StorageFull", err)
	}
	if _, err := s.Fenced(owner).Update(testContext(t), "", change); err != nil {
		t.Errorf("fenced update: %v", err)
	}
	must(t, s, func(tx *Tx) error {
		tx.Frees()
		return accounts.Put(tx, &account{ID: "a", Limit: 3})
	})
	must(t, s, func(tx *Tx) error { return accounts.Delete(tx, "a") })
}

// noise returns text of about this size that compression hardly shrinks.
func noise(size int) string {
	var b strings.Builder
	for b.Len() < size {
		b.WriteString(rand.Text())
	}
	return b.String()
}

// TestQuota checks the error when etcd exceeds its quota.
func TestQuota(t *testing.T) {
	s := open(t, startExternal(t, 1, 1<<20).options(t))
	load := noise(200 << 10)
	var err error
	for i := 0; err == nil && i < 500; i++ {
		_, err = s.Update(testContext(t), "", func(tx *Tx) error {
			return accounts.Create(tx, &account{ID: fmt.Sprint(i), Owner: load})
		})
	}
	if !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
		t.Fatalf("etcd exceeds its quota: got error %v, want StorageFull", err)
	}
	if n, _ := accounts.Count(s, Query{}); n == 0 {
		t.Fatal("got no objects, want reads to work")
	}
}

// smallDisk mounts a tmpfs of the given size.
func smallDisk(t *testing.T, size string) string {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("cannot mount a tmpfs: %v", err)
	}
	t.Cleanup(func() { syscall.Unmount(dir, syscall.MNT_DETACH) })
	return dir
}

// TestOpenDiskFull checks that Open returns an error if the disk is too small for etcd's log.
func TestOpenDiskFull(t *testing.T) {
	o := embedded(t)
	o.DataDir = smallDisk(t, "1m")
	if _, err := Open(testContext(t), o); !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
		t.Fatalf("got error %v, want StorageFull", err)
	}
}

// TestDiskFull fills the disk under a running etcd. The store must fail with StorageFull without
// ending the process, and keep everything that it has confirmed.
func TestDiskFull(t *testing.T) {
	dir := smallDisk(t, "130m")
	o := embedded(t)
	o.DataDir = dir
	s, err := Open(testContext(t), o)
	if err != nil {
		t.Fatal(err)
	}
	s.etcd.minFree = 0 // otherwise the store may notice the full disk before etcd does
	load := noise(900 << 10)
	stored := 0
	for ; err == nil; stored++ {
		_, err = s.Update(testContext(t), "", func(tx *Tx) error {
			return accounts.Create(tx, &account{ID: fmt.Sprint(stored), Owner: load})
		})
	}
	if !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
		t.Fatalf("write to a full disk: got error %v, want StorageFull", err)
	}
	select {
	case err := <-s.Failed():
		if !errors.Is(err, model.ErrorOf(model.CodeStorageFull)) {
			t.Fatalf("Failed: got error %v, want StorageFull", err)
		}
	default:
		t.Fatal("got no error from Failed, want StorageFull")
	}
	t.Logf("stored %d objects of 900 kB, then: %v", stored-1, err)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// All confirmed objects exist when the files are on a disk with space.
	o.DataDir = t.TempDir()
	if err := os.CopyFS(o.DataDir, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	s = open(t, o)
	for i := range stored - 1 {
		if _, err := accounts.Get(s, fmt.Sprint(i)); err != nil {
			t.Error(err)
		}
	}
}

// stuck is an engine that died while it held its locks.
type stuck struct {
	etcdserverpb.KVClient
	held chan struct{}
}

func (s stuck) Range(context.Context, *etcdserverpb.RangeRequest, ...grpc.CallOption) (*etcdserverpb.RangeResponse, error) {
	<-s.held
	return nil, errors.New("never seen")
}

// TestStuckEngine checks that a call to a dead engine ends with its context.
func TestStuckEngine(t *testing.T) {
	held := make(chan struct{})
	defer close(held)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := (boundedKV{stuck{held: held}, &engineCalls{}}).Range(ctx, nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got error %v, want DeadlineExceeded", err)
	}
}

// TestCloseDuringReads has callers that give up at once, so that their reads run on inside the engine.
func TestCloseDuringReads(t *testing.T) {
	s := open(t, embedded(t))

	// After a commit and a further write, etcd has the older values only in its file.
	s.etcd.engine.etcd.Server.Backend().ForceCommit()
	if _, err := s.etcd.client.Put(testContext(t), "filler", ""); err != nil {
		t.Fatal(err)
	}

	read := func(ctx context.Context) error {
		_, err := s.etcd.client.Get(ctx, s.etcd.prefix, clientv3.WithPrefix(), clientv3.WithSerializable())
		return err
	}

	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for err := error(nil); !errors.Is(err, ErrClosed) && t.Context().Err() == nil; {
				ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
				err = read(ctx)
				cancel()
			}
		})
	}

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := read(testContext(t)); !errors.Is(err, ErrClosed) {
		t.Fatalf("got error %v from a read after Close, want ErrClosed", err)
	}
	readers.Wait()
}

// TestRestartFromSnapshot checks that a restart replays few entries; see snapshotEntries.
func TestRestartFromSnapshot(t *testing.T) {
	o := embedded(t)
	s, err := Open(testContext(t), o)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 150 {
		if _, err := s.etcd.client.Put(testContext(t), "filler", fmt.Sprint(i)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	snapshots, err := filepath.Glob(filepath.Join(o.DataDir, "etcd/member/snap/*.snap"))
	if err != nil || len(snapshots) == 0 {
		t.Fatalf("got snapshots %v and error %v after 150 writes, want a snapshot", snapshots, err)
	}
	got, err := open(t, o).etcd.client.Get(testContext(t), "filler")
	if err != nil || len(got.Kvs) != 1 || string(got.Kvs[0].Value) != "149" {
		t.Fatalf("got %v and error %v after the restart, want the last value, 149", got, err)
	}
}
