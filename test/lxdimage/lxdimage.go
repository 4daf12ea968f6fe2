// Package lxdimage lets containers stand in for the VMs of a simulated hypervisor.
package lxdimage

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// ID is that of the image which Load stores.
const ID = "node"

// Load gives LXD the root file system of an archive, and copies its kubectl to a file unless that is "".
func Load(ctx context.Context, lxd hypervisor.Driver, file, kubectl string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	payloads, err := findPayloads(f)
	if err != nil {
		return err
	}
	if payloads[archive.LXDSquashfs] == nil {
		return errors.New("the archive has no root file system for containers: build it with --format lxd,ova")
	}
	parts := map[string]hypervisor.Part{}
	for format, r := range payloads {
		parts[string(format)] = hypervisor.Part{Reader: r, Size: r.Size()}
	}
	open := func() (hypervisor.Payload, error) { return hypervisor.Payload{Parts: parts}, nil }
	if err := lxd.EnsureImage(ctx, hypervisor.Image{ID: ID}, open); err != nil || kubectl == "" {
		return err
	}

	_, offset, _ := payloads[archive.LXDSquashfs].Outer()
	program, err := exec.CommandContext(ctx, "unsquashfs", "-offset", strconv.FormatInt(offset, 10), "-cat", file, "usr/bin/kubectl").Output()
	if err != nil {
		return fmt.Errorf("extract kubectl: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(kubectl), 0o755); err != nil {
		return err
	}
	return os.WriteFile(kubectl, program, 0o755)
}

// findPayloads locates the payloads in an archive. Extracting them would write a gigabyte.
func findPayloads(f *os.File) (map[archive.Format]*io.SectionReader, error) {
	manifest, err := archive.ReadManifest(f)
	if err != nil {
		return nil, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	entries := tar.NewReader(f)
	if _, err := entries.Next(); err != nil { // the manifest
		return nil, err
	}
	found := map[archive.Format]*io.SectionReader{}
	for _, p := range manifest.Payloads {
		if _, err := entries.Next(); err != nil {
			return nil, fmt.Errorf("find %s: %w", p.Path, err)
		}
		offset, err := f.Seek(0, io.SeekCurrent)
		if err != nil {
			return nil, err
		}
		found[p.Format] = io.NewSectionReader(f, offset, p.Size)
	}
	return found, nil
}
