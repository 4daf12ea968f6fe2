package devbox

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed client.sh
var clientScript []byte

// clients are the programs in the directory bin, which Env puts on the PATH. A cluster's client comes
// from its node image, so that it has the cluster's version and needs no download.
type clients struct{ *Options }

func (o clients) install(ctx context.Context, image nodeImage, imageID string) error {
	if err := os.MkdirAll(o.path("bin"), 0o755); err != nil {
		return err
	}

	// Kubeconfigs run the program under this name.
	if err := o.link("pleiad", o.Exe); err != nil {
		return err
	}

	if image.IsKubernetes() {
		const kubectl = "usr/bin/kubectl" // it needs no other file
		dir, err := o.unpack(ctx, image, imageID, kubectl)
		if err != nil {
			return err
		}

		return o.link("kubectl", filepath.Join(dir, "root", kubectl))
	}

	program, _, _ := strings.Cut(image.example, " ")
	if !o.lacksProgram(program) {
		return nil
	}

	dir, err := o.unpack(ctx, image, imageID)
	if err != nil {
		return err
	}

	script := filepath.Join(dir, "run")
	if err := os.WriteFile(script, clientScript, 0o755); err != nil {
		return err
	}

	return o.link(program, script)
}

// lacksProgram reports whether name is a program's name, and the machine has none of its own.
func (o clients) lacksProgram(name string) bool {
	if name == "" || strings.ContainsAny(name, "/=$") {
		return false
	}

	path, err := exec.LookPath(name)

	return err != nil || filepath.Dir(path) == o.path("bin")
}

// unpack extracts files of a node image, or all of them, into root below the returned directory.
// It replaces those of the type's previous image.
func (o clients) unpack(ctx context.Context, image nodeImage, imageID string, files ...string) (string, error) {
	dir := o.path("clients", image.TypeName())
	marker := filepath.Join(dir, imageID)
	if _, err := os.Stat(marker); err == nil {
		return dir, nil
	}

	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil { // the image has programs that set their user
		return "", err
	}

	squashfs := o.path("server", "images", imageID, "lxd", "rootfs.squashfs")
	args := append([]string{"-no-progress", "-no-xattrs", "-d", filepath.Join(dir, "root"), squashfs}, files...)
	if out, err := exec.CommandContext(ctx, "unsquashfs", args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("extract the client from the image: %w: %s", err, bytes.TrimSpace(out))
	}

	return dir, os.WriteFile(marker, nil, 0o600)
}

func (o clients) link(name, target string) error {
	link := o.path("bin", name)
	if err := os.RemoveAll(link); err != nil {
		return err
	}

	return os.Symlink(target, link)
}
