package devbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/model"
)

// setUp runs the commands that an operator and a tenant would run. It skips what exists.
func (o *Options) setUp(ctx context.Context, st state, daemons []*lxdhost.Daemon, image nodeImage) error {
	if err := o.login(ctx, st); err != nil {
		return err
	}
	for _, a := range accounts {
		if err := o.user(ctx, a); err != nil {
			return err
		}
	}
	d, err := o.describe(ctx, daemons, image)
	if err != nil {
		return err
	}
	if err := o.operator(ctx, d); err != nil {
		return err
	}
	for _, choice := range [][]string{{"tenant", "set", "demo"}, {"project", "set", "web"}} {
		if err := o.run(ctx, choice...); err != nil {
			return err
		}
	}
	if o.Cluster == "" {
		return nil
	}
	if err := o.cluster(ctx, d); err != nil {
		return err
	}
	return o.showUser(ctx, st)
}

// login selects the server and logs in, unless the stored token is still valid. Selecting
// the same server again keeps the token.
func (o *Options) login(ctx context.Context, st state) error {
	sum, err := os.ReadFile(o.readyFile())
	if err != nil {
		return err
	}
	if err := o.run(ctx, "target", "set", st.URL, "--fingerprint", strings.TrimSpace(string(sum))); err != nil {
		return err
	}
	if o.quiet(ctx, io.Discard, "target", "info") == nil {
		return nil
	}
	return o.run(ctx, "target", "login", "--token-file", o.path("server", "admin.token"))
}

// operator applies everything but the cluster, which must wait until the image is on the disk.
func (o *Options) operator(ctx context.Context, d *description) error {
	id, err := o.enabledImage(ctx, d.Image)
	if err != nil {
		return err
	}
	if err := d.add(ctx, "image", id == ""); err != nil {
		return err
	}
	if id == "" {
		if id, err = o.enabledImage(ctx, d.Image); err != nil || id == "" {
			return cmp.Or(err, fmt.Errorf("%s has changed during its upload", o.Image))
		}
		if err := o.deleteOldImages(ctx, d.Image, id); err != nil {
			return err
		}
		if err := o.flushDisk(ctx); err != nil {
			return err
		}
	}

	return clients{o}.install(ctx, d.Image, id)
}

// flushTimeout limits the wait for a disk that other programs keep busy.
const flushTimeout = 2 * time.Minute

// flushDisk waits until the machine has written its cached data, several gigabytes after the
// build and the upload of an image. Otherwise the commits of LXD's database have to wait for
// that data, and LXD gives up starting the first nodes.
func (o *Options) flushDisk(ctx context.Context) error {
	o.say("waiting until the image is written to disk, so that nodes can start")
	start := time.Now()
	done := make(chan struct{})
	go func() {
		defer close(done)
		unix.Sync() // cannot be interrupted
	}()
	select {
	case <-done:
		o.say("image written (%.1f s)", time.Since(start).Seconds())
	case <-time.After(flushTimeout):
		o.say("the disk is still busy after %s; continuing, but nodes may need several attempts to start", flushTimeout)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

// enabledImage returns the id of an image if new clusters of its type get it, or else "".
func (o *Options) enabledImage(ctx context.Context, image nodeImage) (string, error) {
	images, err := o.list(ctx, "image", "list")
	if err != nil {
		return "", err
	}
	deployments, err := o.list(ctx, "deployment", "list")
	for _, d := range deployments {
		configurations, _ := d["clusterConfigurations"].([]any)
		for _, c := range configurations {
			m, _ := c.(map[string]any)
			id := fmt.Sprint(m["imageId"])
			if m["type"] == image.Type && images.find("id", id)["sha256"] == image.sum {
				return id, nil
			}
		}
	}
	return "", err
}

// deleteOldImages deletes the images that the devbox has uploaded for earlier builds of a type. The
// server refuses to delete an image that a cluster uses; the next build tries again.
func (o *Options) deleteOldImages(ctx context.Context, current nodeImage, currentID string) error {
	var out bytes.Buffer
	if err := o.quiet(ctx, &out, "image", "list", "-o", "json"); err != nil {
		return err
	}

	var images []model.Image
	if err := json.Unmarshal(out.Bytes(), &images); err != nil {
		return fmt.Errorf("pleiad image list: %w", err)
	}

	for _, img := range images {
		sameType := img.Node != nil && img.Node.ClusterType == current.Type
		ours := strings.HasSuffix(img.Name, nameSuffix(img.SHA256))
		if !sameType || !ours || img.ID == currentID {
			continue
		}

		if err := o.quiet(ctx, io.Discard, "-n", "image", "delete", img.ID); err != nil {
			o.say("kept an older image: %v", err)
		}
	}

	return nil
}

// environment returns the variables for pleiad and kubectl. They ignore the servers that the user
// has configured.
func (o *Options) environment() []string {
	return append(os.Environ(), "PATH="+o.path("bin")+":"+os.Getenv("PATH"),
		"PLEIAD_CONFIG="+configFile(o.Dir), "PLEIAD_TARGET=", "PLEIAD_FINGERPRINT=", "PLEIAD_TOKEN=")
}

// run runs a pleiad command, and shows the command and its output like a terminal.
func (o *Options) run(ctx context.Context, args ...string) error {
	shown := make([]string, len(args))
	for i, a := range args {
		shown[i] = a
		if strings.ContainsAny(a, " ,") {
			shown[i] = "'" + a + "'"
		}
	}
	o.say("\n$ pleiad %s", strings.Join(shown, " "))
	cmd := o.command(ctx, append([]string{"-n", "-o", "table"}, args...)) // show progress, but never prompt
	cmd.Stdout, cmd.Stderr = o.Out, o.Out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("pleiad %s: %w", strings.Join(args[:2], " "), err)
	}
	return nil
}

// quiet runs a pleiad command and writes only its output to out.
func (o *Options) quiet(ctx context.Context, out io.Writer, args ...string) error {
	var stderr bytes.Buffer
	cmd := o.command(ctx, args)
	cmd.Stdout, cmd.Stderr = out, &stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("pleiad %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return nil
}

func (o *Options) command(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, o.Exe, args...)
	cmd.Env = o.environment()
	return cmd
}

// objects is the output of a list command.
type objects []map[string]any

func (o objects) has(field, value string) bool { return o.find(field, value) != nil }

// find returns the first object whose field has the value, or nil.
func (o objects) find(field, value string) map[string]any {
	for _, m := range o {
		if m[field] == value {
			return m
		}
	}
	return nil
}

func (o *Options) list(ctx context.Context, args ...string) (objects, error) {
	var out bytes.Buffer
	if err := o.quiet(ctx, &out, append(args, "-o", "json")...); err != nil {
		return nil, err
	}
	var found objects
	if err := json.Unmarshal(out.Bytes(), &found); err != nil {
		return nil, fmt.Errorf("pleiad %s: %w", strings.Join(args, " "), err)
	}
	return found, nil
}
