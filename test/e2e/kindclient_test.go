package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// kindClient runs the scripts in a kind's folder test/ as a user of a cluster would: on this
// machine, with the environment of "pleiad cluster env". Their programs are those of the node image.
type kindClient struct {
	b    *box
	root string

	mu sync.Mutex
	// written has the values that the cluster has acknowledged, by key.
	written map[string]string
}

// inRoot runs a script in a root file system. The mounts end with it.
const inRoot = `root=$1 && shift
mount --rbind /dev "$root/dev" && mount -t proc proc "$root/proc" &&
  exec env -i PATH=/usr/local/bin:/usr/bin:/usr/sbin HOME=/root LANG=C.UTF-8 PLEIAD_TEST_STAGE="$STAGE" chroot "$root" sh -c '. /client.env && exec sh "$@"' sh "$@"`

func newKindClient(t *testing.T, b *box, image, scripts string) *kindClient {
	t.Helper()
	c := &kindClient{b: b, root: filepath.Join(t.TempDir(), "root"), written: map[string]string{}}
	file, dir := must(os.Open(image)), t.TempDir()
	defer func() { check(t, file.Close()) }()
	contents := must(archive.Open(file))
	rootfs, ok := contents.Manifest().Payload(archive.LXDSquashfs)
	if !ok {
		t.Fatalf("%s has no %s", image, archive.LXDSquashfs)
	}
	check(t, contents.Extract(t.Context(), dir))
	if out, err := exec.CommandContext(t.Context(), "unsquashfs", "-no-xattrs", "-d", c.root, filepath.Join(dir, rootfs.Path)).CombinedOutput(); err != nil {
		t.Fatalf("unsquashfs: %v\n%s", err, tail(out, 1000))
	}
	check(t, os.CopyFS(filepath.Join(c.root, "test"), os.DirFS(scripts)))
	// The environment has the paths of this machine, which this link makes valid in the root.
	check(t, os.MkdirAll(filepath.Dir(c.root+c.root), 0o755))
	check(t, os.Symlink("/", c.root+c.root))
	hosts := "127.0.0.1 localhost " + must(os.Hostname()) + "\n"
	check(t, os.WriteFile(filepath.Join(c.root, "etc/hosts"), []byte(hosts), 0o644))
	if !c.has("write.sh") && !c.has("prove.sh") {
		t.Fatalf("%s has neither write.sh nor prove.sh", scripts)
	}
	return c
}

func (c *kindClient) has(script string) bool {
	_, err := os.Stat(filepath.Join(c.root, "test", script))
	return err == nil
}

// connect gets a new credential for a cluster.
func (c *kindClient) connect(t *testing.T, cluster string) {
	t.Helper()
	variables := c.b.run(t, 2*time.Minute, "cluster", "env", cluster, "--shell", "sh", "--dir", filepath.Join(c.root, "client"))
	check(t, os.WriteFile(filepath.Join(c.root, "client.env"), []byte(variables), 0o600))
}

func (c *kindClient) try(ctx context.Context, stage, script string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "unshare", append([]string{"--mount", "--pid", "--kill-child", "sh", "-c", inRoot, "sh", c.root, "/test/" + script}, args...)...)
	cmd.Env = append(os.Environ(), "STAGE="+stage)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // it must not outlive the bridge of a test that is killed

	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, tail(out, 2000), tail(failed.Stderr, 2000))
	}
	return strings.TrimSpace(string(out)), err
}

// tryWrite stores a new value, and remembers it if the cluster acknowledges it.
func (c *kindClient) tryWrite(ctx context.Context, key string) error {
	return c.tryValue(ctx, key, rand.Text())
}

func (c *kindClient) tryValue(ctx context.Context, key, value string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	if _, err := c.try(ctx, "", "write.sh", key, value); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.written[key] = value
	return nil
}

// write repeats the same value, because an attempt that has timed out can still arrive after a later one.
func (c *kindClient) write(t *testing.T, key string) {
	t.Helper()
	if c.has("write.sh") {
		value := rand.Text()
		eventually(t, "the cluster takes a write", 8*time.Minute, func() (bool, string) {
			err := c.tryValue(t.Context(), key, value)
			return err == nil, fmt.Sprint(err)
		})
	}
}

// keepWriting writes one key after another, from before it returns until stop is called.
func (c *kindClient) keepWriting(t *testing.T) (stop func()) {
	t.Helper()
	if !c.has("write.sh") {
		return func() {}
	}
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	before := len(c.snapshot())
	writer.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			if c.tryWrite(ctx, fmt.Sprint("key", before, "-", i)) != nil { // a failed write may destroy an earlier value
				select { // leave the CPU to the failover
				case <-ctx.Done():
				case <-time.After(time.Second):
				}
			}
		}
	})
	stop = func() {
		cancel()
		writer.Wait()
	}
	t.Cleanup(stop)
	eventually(t, "writes are under way", 2*time.Minute, func() (bool, string) { return len(c.snapshot()) >= before+3, "too few writes" })
	return stop
}

// keepRunning starts a script that creates /running, and ends once that is deleted. stop does that, and returns the script's output.
func (c *kindClient) keepRunning(t *testing.T, script string, args ...string) (stop func() string) {
	t.Helper()

	var (
		runner sync.WaitGroup
		out    string
		err    error
	)
	runner.Go(func() { out, err = c.try(t.Context(), "", script, args...) })
	t.Cleanup(runner.Wait)

	marker := filepath.Join(c.root, "running")
	eventually(t, script+" runs", 2*time.Minute, func() (bool, string) {
		_, missing := os.Stat(marker)
		return missing == nil, fmt.Sprint(missing)
	})

	return func() string {
		t.Helper()

		check(t, os.Remove(marker))
		runner.Wait()
		check(t, err)
		return out
	}
}

func (c *kindClient) snapshot() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.written)
}

// expect replaces the values that the cluster must have.
func (c *kindClient) expect(values map[string]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.written = maps.Clone(values)
}

// readAll checks that the cluster has every value that it has acknowledged.
func (c *kindClient) readAll(t *testing.T) {
	t.Helper()
	for key, want := range c.snapshot() {
		eventually(t, "the cluster has the key "+key, 2*time.Minute, func() (bool, string) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			got, err := c.try(ctx, "", "read.sh", key)
			return err == nil && got == want, fmt.Sprintf("got %q and %v, want %q", got, err, want)
		})
	}
}

// prove runs the kind's own checks for a stage of the test.
func (c *kindClient) prove(t *testing.T, stage string, nodes int) {
	t.Helper()
	if !c.has("prove.sh") {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	if _, err := c.try(ctx, stage, "prove.sh", fmt.Sprint(nodes)); err != nil {
		t.Fatal(err)
	}
}
