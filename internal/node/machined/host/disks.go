package host

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
)

// A disk is a directory with its record and its data.
const (
	disksDir = "disks"
	diskFile = "disk.json"
	diskData = "data"
)

// disks is the part of a Host that keeps persistent disks.
type disks struct{ *Host }

// disk is the record of a disk. Nothing enforces its size.
type disk struct {
	Owner string `json:"owner"`
	Size  int64  `json:"size"`

	dir string
	// user is the node that has the disk, or nil.
	user *node
}

func (d *disk) data() string { return filepath.Join(d.dir, diskData) }

func (s disks) get(id string) (*disk, error) {
	dir, err := s.path(disksDir, id)
	if err != nil {
		return nil, err
	}
	d, err := load[disk](filepath.Join(dir, diskFile))
	n, nodeErr := s.node()
	if err := errors.Join(err, nodeErr); err != nil {
		return nil, err
	}
	if d == nil {
		return nil, hypervisor.ErrNotFound
	}
	if d.dir = dir; n != nil && n.Disks[id] != "" {
		d.user = n
	}
	return d, nil
}

func (s disks) detached(id string) (*disk, error) {
	d, err := s.get(id)
	if err == nil && d.user != nil {
		return nil, refuse("it is attached to %s", d.user.Name).WithAction("detach it first")
	}
	return d, err
}

func (s disks) list() (all []hypervisor.Disk, _ error) {
	entries, err := os.ReadDir(filepath.Join(s.Dir, disksDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		switch d, err := s.get(entry.Name()); {
		case errors.Is(err, hypervisor.ErrNotFound): // just deleted
		case err != nil:
			return nil, err
		case d.user != nil:
			all = append(all, hypervisor.Disk{ID: entry.Name(), Owner: d.Owner, VMs: []string{d.user.ID}})
		default:
			all = append(all, hypervisor.Disk{ID: entry.Name(), Owner: d.Owner})
		}
	}
	return all, nil
}

// add creates a disk unless it exists. fill gets its empty directory, and can change its record.
func (s disks) add(spec hypervisor.DiskSpec, fill func(*disk) error) error {
	switch d, err := s.get(spec.ID); {
	case err == nil && d.Owner != spec.Owner:
		return refuse("it has a disk with that id that belongs to another installation")
	case !errors.Is(err, hypervisor.ErrNotFound):
		return err
	case spec.Datastore != link.Datastore:
		return refuse("its only datastore is %s", link.Datastore)
	}
	return s.build(filepath.Join(s.Dir, disksDir, spec.ID), func(dir string) error {
		d := &disk{Owner: spec.Owner, Size: spec.Size, dir: dir}
		if err := os.MkdirAll(d.data(), 0o755); err != nil {
			return err
		}
		if err := fill(d); err != nil {
			return err
		}
		return save(filepath.Join(dir, diskFile), d)
	})
}

func (s disks) create(ctx context.Context, r link.Request) error {
	return s.add(r.Disk.DiskSpec, func(d *disk) error {
		if r.Disk.Source == "" {
			return nil
		}
		source, err := s.get(r.Disk.Source)
		if err != nil {
			return err
		}
		if source.user != nil {
			return driverkit.OnlyDetached("a machine", "copy")
		}
		d.Size = source.Size
		return run(ctx, nil, nil, "cp", "--archive", "--reflink=auto", "--no-target-directory", source.data(), d.data())
	})
}

func tar(ctx context.Context, in io.Reader, out io.Writer, verb, dir string, names ...string) error {
	args := []string{verb, "--file=-", "--directory", dir, "--numeric-owner", "--sparse", "--xattrs", "--xattrs-include=*"}
	return run(ctx, in, out, "tar", append(args, names...)...)
}

func (s disks) export(ctx context.Context, r link.Request) error {
	d, err := s.detached(r.Disk.ID)
	if err != nil {
		return err
	}
	return tar(ctx, nil, r.Download, "--create", d.data(), ".")
}

func (s disks) receive(ctx context.Context, r link.Request) error {
	err := s.add(r.Disk.DiskSpec, func(d *disk) error {
		if err := tar(ctx, r.Upload, nil, "--extract", d.data()); err != nil {
			return err
		}
		_, err := io.Copy(io.Discard, r.Upload) // tar stops at the end of the archive, before an error of the stream
		return err
	})
	if err == nil {
		_, err = io.Copy(io.Discard, r.Upload) // the disk may have existed
	}
	return err
}

func (s disks) grow(_ context.Context, r link.Request) error {
	d, err := s.get(r.Disk.ID)
	if err != nil {
		return err
	}
	if grows, err := driverkit.MustGrow(d.Size, r.Disk.Size); !grows {
		return err
	}
	d.Size = r.Disk.Size
	return save(filepath.Join(d.dir, diskFile), d)
}

func (s disks) attach(_ context.Context, r link.Request) error {
	n, err := s.installed(r.ID)
	if err != nil {
		return err
	}
	if d, err := s.get(r.Disk.ID); err != nil || d.user != nil {
		return err
	}
	if !s.System.NodeBooted().IsZero() {
		if err := s.mount(r.Disk.ID, r.Disk.Path); err != nil {
			return err
		}
	}
	n.Disks[r.Disk.ID] = r.Disk.Path
	return save(s.nodeFile(), n)
}

func (s disks) mount(id, path string) error {
	root, err := os.OpenRoot(s.Root()) // refuses links that would lead to the machine's own directories
	if err != nil {
		return err
	}
	if err := errors.Join(root.MkdirAll(strings.TrimPrefix(path, "/"), 0o755), root.Close()); err != nil {
		return err
	}
	target := filepath.Join(s.Root(), path)
	if err := unmount(target); err != nil { // of an interrupted attempt
		return err
	}
	return bind(filepath.Join(s.Dir, disksDir, id, diskData), target)
}

func (s disks) detach(_ context.Context, r link.Request) error {
	n, err := s.node()
	if err != nil || n == nil || n.ID != r.ID || n.Disks[r.Disk.ID] == "" {
		return err
	}
	if err := unmount(filepath.Join(s.Root(), n.Disks[r.Disk.ID])); err != nil {
		return err
	}
	delete(n.Disks, r.Disk.ID)
	return save(s.nodeFile(), n)
}

func (s disks) delete(_ context.Context, r link.Request) error {
	d, err := s.detached(r.Disk.ID)
	if errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	// After a crash, Resume deletes the rest.
	doomed := filepath.Join(s.scratchDir(), uuid.NewString())
	if err := errors.Join(os.MkdirAll(s.scratchDir(), 0o700), os.Rename(d.dir, doomed)); err != nil {
		return err
	}
	return os.RemoveAll(doomed)
}
