// Package noderoot unpacks node images for tests and benchmarks. They need Docker's client and images
// of containers, and can reach no public registry.
package noderoot

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
)

//go:embed unpack.sh
var unpackScript string

//go:embed pack.sh
var packScript string

// Root is the directory with the root file system of a node image.
type Root string

// Unpack writes the root file system of an image for LXD into a new directory.
func Unpack(ctx context.Context, nodeImage, dir string) (Root, error) {
	_, err := run(ctx, unpackScript, nodeImage, dir)
	return Root(filepath.Join(dir, "root")), err
}

// Docker returns the path of Debian's client in the image of swarms.
func (r Root) Docker() string { return filepath.Join(string(r), "usr/bin/docker") }

// Layer returns a tar file with programs and their libraries.
func (r Root) Layer(ctx context.Context, programs ...string) ([]byte, error) {
	return run(ctx, packScript, append([]string{string(r)}, programs...)...)
}

func run(ctx context.Context, script string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh"}, args...)...)
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", args[0], err, &complaint)
	}
	return out, nil
}
