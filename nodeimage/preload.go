package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// startTimeout limits how long containerd may take to start, also in a build at low priority.
const startTimeout = 5 * time.Minute

// containerdStore is where a node keeps its container images.
const containerdStore = "var/lib/containerd"

// importConfig configures containerd for the build. It disables everything that
// importing images does not need.
const importConfig = `version = 3
root = %q
state = %q
disabled_plugins = [
  "io.containerd.grpc.v1.cri",
  "io.containerd.cri.v1.images",
  "io.containerd.cri.v1.runtime",
  "io.containerd.podsandbox.controller.v1.podsandbox",
  "io.containerd.nri.v1.nri",
  "io.containerd.internal.v1.opt",
  "io.containerd.internal.v1.restart",
  "io.containerd.snapshotter.v1.blockfile",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.erofs",
  "io.containerd.snapshotter.v1.native",
  "io.containerd.snapshotter.v1.zfs",
]
[plugins."io.containerd.server.v1.grpc"]
  address = %q
[plugins."io.containerd.server.v1.ttrpc"]
  address = %q
`

// preload composes the container images and unpacks them into containerd's store
// in the node at root. It runs the node's containerd on this machine to do so.
func (b *builder) preload(ctx context.Context, base, root string, binaries map[string]string, step *step) (err error) {
	images, err := b.cache.temp("images-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, removeTree(images)) }()
	if err := b.composeImages(ctx, base, images, binaries, step); err != nil {
		return err
	}

	// The cache directory's path may be too long for a socket.
	run, err := os.MkdirTemp("", "pleiad-image-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, removeTree(run)) }()
	store := filepath.Join(root, containerdStore)
	socket := filepath.Join(run, "containerd.sock")
	stop, err := startContainerd(ctx, binaries, run, store, socket)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()

	ctr := func(args ...string) command {
		return command{name: binaries["ctr"], args: append([]string{"--address", socket, "--namespace", "k8s.io"}, args...)}
	}
	step.phase(fmt.Sprintf("importing %d container images", len(b.release.recipe.Images)))
	load := ctr("images", "import", "--local", "--discard-unpacked-layers", "--snapshotter", "overlayfs", "-")
	if err := feed(ctx, load, images); err != nil {
		return err
	}
	var want []string
	for _, ref := range b.release.references() {
		want = append(want, ref)
		// kubelet sees only managed images, and never removes pinned ones. A node
		// could not download them again.
		if err := ctr("images", "label", ref, "io.cri-containerd.image=managed", "io.cri-containerd.pinned=pinned").run(ctx); err != nil {
			return err
		}
	}
	// Removing an image with --sync runs containerd's garbage collector, which
	// deletes the packed layers.
	scratch := want[0] + "-sweep"
	if err := ctr("images", "tag", want[0], scratch).run(ctx); err != nil {
		return err
	}
	if err := ctr("images", "rm", "--sync", scratch).run(ctx); err != nil {
		return err
	}
	list, err := ctr("images", "ls", "--quiet").output(ctx)
	if err != nil {
		return err
	}
	have := strings.Fields(list)
	slices.Sort(have)
	slices.Sort(want)
	if !slices.Equal(have, want) {
		return fmt.Errorf("containerd has the images %v, expected %v", have, want)
	}
	if err := stop(); err != nil {
		return err
	}
	// Remove containerd's instance ID, which must differ between nodes, and a
	// temporary directory.
	for _, left := range []string{"io.containerd.grpc.v1.introspection", "tmpmounts"} {
		if err := removeTree(filepath.Join(store, left)); err != nil {
			return err
		}
	}
	return nil
}

// feed runs a program and writes a tar of the files under dir to its standard input.
func feed(ctx context.Context, c command, dir string) error {
	r, w := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		w.CloseWithError(tarDirectory(w, dir))
	}()
	c.stdin = r
	err := c.run(ctx)
	r.Close() // unblocks the writer if the program exited early
	<-written
	return err
}

// startContainerd starts containerd and waits until it is ready. The caller must call stop,
// which terminates it and waits for it to exit.
func startContainerd(ctx context.Context, binaries map[string]string, run, store, socket string) (stop func() error, err error) {
	config := filepath.Join(run, "config.toml")
	text := fmt.Sprintf(importConfig, store, filepath.Join(run, "state"), socket, socket+".ttrpc")
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		return nil, err
	}
	// containerd reports that it is ready by systemd's protocol.
	notify := filepath.Join(run, "notify.sock")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: notify, Net: "unixgram"})
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	var failure error
	go func() {
		defer close(ended)
		failure = command{
			name: binaries["containerd"], args: []string{"--config", config},
			env: []string{"NOTIFY_SOCKET=" + notify},
		}.run(ctx)
	}()
	stop = func() error {
		cancel()
		<-ended
		var exit *exec.ExitError
		if errors.Is(failure, context.Canceled) && !errors.As(failure, &exit) {
			return nil // it closed its store and exited with status 0
		}
		return failure
	}
	ready := make(chan error, 1)
	go func() { ready <- awaitReady(conn) }()
	select {
	case err = <-ready:
	case <-ended:
		err = fmt.Errorf("containerd exited: %w", failure)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, stop())
	}
	return stop, nil
}

// awaitReady reads sd_notify messages until it receives READY=1.
func awaitReady(conn *net.UnixConn) error {
	if err := conn.SetReadDeadline(time.Now().Add(startTimeout)); err != nil {
		return err
	}
	buf := make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return fmt.Errorf("containerd did not become ready: %w", err)
		}
		if slices.Contains(strings.Split(string(buf[:n]), "\n"), "READY=1") {
			return nil
		}
	}
}
