package nodeimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// squashLevel is zstd's compression level.
const squashLevel = 3

// packed matches the progress bar of mksquashfs: "[====/   ] 200/1240  16%".
var packed = regexp.MustCompile(`\] +([0-9]+)/([0-9]+) +([0-9]+%)$`)

func (b *builder) writeLXD(ctx context.Context, node entry, dir string, step *step) error {
	m := b.release.manifest(b.options.Kind, b.arch)
	m.Created = time.Now().Truncate(time.Second)
	metadata, err := lxdMetadata(&m)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, metadataFile), metadata, 0o644); err != nil {
		return err
	}
	rootfs := filepath.Join(dir, squashfsFile)
	// mksquashfs adds the agent from the output of a command, so that the cached
	// root file system does not change. The variable protects its path from the shell.
	err = command{
		name: "mksquashfs",
		args: []string{
			node.path("rootfs"), rootfs, "-noappend", "-comp", "zstd",
			"-Xcompression-level", strconv.Itoa(squashLevel), "-p", agentPath + ` f 0755 0 0 cat "$PLEIAD_AGENT"`,
		},
		env: []string{"PLEIAD_AGENT=" + b.agentFile},
		line: func(line string) {
			if m := packed.FindStringSubmatch(line); m != nil {
				step.progress(fmt.Sprintf("packed %s of %s blocks, %s", m[1], m[2], m[3]))
			}
		},
	}.run(ctx)
	if err != nil {
		return err
	}
	return b.verifyAgent(ctx, command{name: "unsquashfs", args: []string{"-cat", rootfs, agentPath}})
}

// lxdArchitectures maps Go's names of architectures to LXD's.
var lxdArchitectures = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// lxdMetadata returns the metadata tarball of an LXD image in two files.
func lxdMetadata(m *archive.Manifest) ([]byte, error) {
	// LXD expects YAML; JSON is a subset of it.
	data, err := json.Marshal(map[string]any{
		"architecture":  lxdArchitectures[m.Architecture],
		"creation_date": m.Created.Unix(),
		"properties": map[string]string{
			"description":    fmt.Sprintf("Pleiad node: %s %s", m.Kind, m.Version),
			"os":             "Debian",
			"release":        m.Components["debian"],
			"pleiad.kind":    m.Kind,
			"pleiad.version": m.Version,
		},
	})
	if err != nil {
		return nil, err
	}
	var buf bytes.Buffer
	zw := gzip.NewWriter(&buf)
	tw := tar.NewWriter(zw)
	h := &tar.Header{Typeflag: tar.TypeReg, Name: "metadata.yaml", Mode: 0o644, Size: int64(len(data)), ModTime: m.Created}
	if err := tw.WriteHeader(h); err != nil {
		return nil, err
	}
	if _, err := tw.Write(data); err != nil {
		return nil, err
	}
	if err := errors.Join(tw.Close(), zw.Close()); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}
