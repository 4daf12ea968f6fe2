package node

import (
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	// seedDir is where the agent mounts a seed while it reads it.
	seedDir = "/run/pleiad-seed/mount"
	// guestTimeout limits each program that reads from the hypervisor. It allows for an
	// emulated machine that is still booting.
	guestTimeout = time.Minute
)

// seed is a block device with documents for cloud-init.
type seed struct {
	device string // as udev names it
	files  map[string]string
}

var (
	noCloudFiles     = map[string]string{userDataFile: userDataFile, metaDataFile: metaDataFile, networkConfigFile: networkConfigFile}
	configDriveFiles = map[string]string{userDataFile: "openstack/latest/user_data"}

	seeds = []seed{
		{"/dev/disk/by-label/cidata", noCloudFiles}, {"/dev/disk/by-label/CIDATA", noCloudFiles},
		{"/dev/disk/by-label/config-2", configDriveFiles}, {"/dev/disk/by-label/CONFIG-2", configDriveFiles},
	}
)

// guest reads what a hypervisor provides to a VM with its own kernel.
type guest struct {
	root   string
	runner Runner
}

func (g guest) run(ctx context.Context, argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, guestTimeout)
	defer cancel()
	out, err := g.runner.Run(ctx, Cmd{Argv: argv, MaxStdout: 2 * bootstrap.MaxSize})
	switch {
	case err == nil:
		return strings.TrimSpace(out.Stdout), nil
	case out.Stdout != "": // may contain the token
		return "", fmt.Errorf("%s: %w", argv[0], err)
	}
	return "", fmt.Errorf("%s: %w: %s", argv[0], err, plan.Cause(out.Tail))
}

// readGuestinfo reads the document from vSphere's guestinfo variables.
func (g guest) readGuestinfo(ctx context.Context) (bootstrap.Bootstrap, error) {
	variables := map[string]string{userDataFile: "guestinfo.userdata", metaDataFile: "guestinfo.metadata"}
	return readInstance(func(file string) ([]byte, error) {
		name, ok := variables[file]
		if !ok {
			return nil, nil
		}
		value, err := g.variable(ctx, name)
		if err != nil || value == "" {
			return nil, err
		}
		encoding, err := g.variable(ctx, name+".encoding")
		if err != nil {
			return nil, err
		}
		return decodeGuestinfo(value, encoding)
	})
}

// variable returns a guestinfo variable, or "" if it is not set or this is not a VMware guest.
func (g guest) variable(ctx context.Context, name string) (string, error) {
	value, err := g.run(ctx, "vmware-rpctool", "info-get "+name)
	var exit *exec.ExitError
	if errors.Is(err, exec.ErrNotFound) || errors.As(err, &exit) {
		return "", nil
	}
	return value, err
}

// decodeGuestinfo decodes a value in one of the encodings that cloud-init accepts.
func decodeGuestinfo(value, encoding string) (_ []byte, err error) {
	var r io.Reader = strings.NewReader(value)
	switch encoding {
	case "":
	case "base64", "b64":
		r = base64.NewDecoder(base64.StdEncoding, r)
	case "gzip+base64", "gz+b64":
		if r, err = gzip.NewReader(base64.NewDecoder(base64.StdEncoding, r)); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("unknown encoding %.32q", encoding)
	}
	return io.ReadAll(io.LimitReader(r, bootstrap.MaxSize+1))
}

// readSeed reads the document from a NoCloud seed or from OpenStack's config drive.
func (g guest) readSeed(ctx context.Context, s seed) (bootstrap.Bootstrap, error) {
	device, dir := filepath.Join(g.root, s.device), filepath.Join(g.root, seedDir)
	if _, err := os.Stat(device); err != nil {
		return bootstrap.Bootstrap{}, errAbsent
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return bootstrap.Bootstrap{}, err
	}
	// This also runs if mount fails, as it does when an agent was killed with the seed mounted.
	// A seed that stays mounted does no harm, because only root can reach the directory.
	defer func() { _, _ = g.run(context.WithoutCancel(ctx), "umount", dir) }()
	if _, err := g.run(ctx, "mount", "-t", "iso9660,vfat", "-o", "ro,nodev,noexec,nosuid", device, dir); err != nil {
		return bootstrap.Bootstrap{}, err
	}
	return readInstance(func(file string) ([]byte, error) {
		path, ok := s.files[file]
		if !ok {
			return nil, nil
		}
		data, err := readLimited(filepath.Join(dir, path))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		return data, err
	})
}
