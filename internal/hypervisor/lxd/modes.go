package lxd

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"strconv"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// An import resets the mode of a volume's top folder to importedMode, so only the folder's owner can still write there.
// Only a running container can change it back. Until then, the volume keeps the old mode in keyMode.
const (
	importedMode = 0o711
	keyMode      = "user.pleiad.mode"
)

// headSize covers the first two entries of an exported volume: its index, and its top folder.
const headSize = 64 << 10

// lostMode returns the mode of the top folder in an export, or "" if an import changes nothing. It consumes nothing.
func lostMode(export *bufio.Reader) (string, error) {
	head, err := export.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}

	entries := tar.NewReader(bytes.NewReader(head))
	for entry, err := entries.Next(); err == nil; entry, err = entries.Next() {
		isTop := entry.Typeflag == tar.TypeDir && path.Clean(entry.Name) == "backup/volume"
		if mode := entry.Mode & 0o7777; isTop && mode != importedMode {
			return strconv.FormatInt(mode, 8), nil
		}
	}
	return "", nil
}

// restoreModes applies the noted modes of the volumes in a container, if it runs.
func restoreModes(ctx context.Context, c *lxdapi.Client, vmID string) error {
	inst, err := ours(ctx, c, vmID)
	if err != nil || inst.Type != typeContainer || inst.StatusCode != lxdapi.Running {
		return err
	}

	for _, device := range inst.Devices {
		if device["type"] == "disk" && device["pool"] != "" && device["source"] != "" {
			err = errors.Join(err, restoreMode(ctx, c, inst, device))
		}
	}
	return err
}

func restoreMode(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, device map[string]string) error {
	var volume lxdapi.Volume
	location := volumePath(device["pool"], device["source"])
	if err := c.Get(ctx, location, &volume); err != nil || volume.Config[keyMode] == "" {
		return err
	}

	chmod := map[string]any{"command": []string{"chmod", volume.Config[keyMode], "--", device["path"]}}
	if _, err := c.Do(ctx, http.MethodPost, lxdapi.Path("instances", inst.Name, "exec"), chmod); err != nil {
		return ctx.Err() // a container without chmod must still start
	}

	return lxdapi.Update(ctx, c, location, func(put *lxdapi.VolumePut) bool {
		delete(put.Config, keyMode)
		return true
	})
}
