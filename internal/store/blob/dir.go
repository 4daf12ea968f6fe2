package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// minFree is the disk space that a Dir leaves for the server's store.
	minFree = 1 << 30
	// checkEvery is how much Put writes before it measures the free space again.
	checkEvery = 8 << 20
)

// Dir is a Store in a directory, which it creates when it is needed.
type Dir string

// Path returns the path of a file or a folder.
func (d Dir) Path(key string) string { return filepath.Join(string(d), key) }

// Put implements Store. The error is StorageFull if the disk has too little room.
func (d Dir) Put(_ context.Context, key string, r io.Reader) error {
	return d.PutAt(key, r, time.Time{})
}

// PutSized implements Store.
func (d Dir) PutSized(ctx context.Context, key string, _ int64, r io.Reader) error {
	return d.Put(ctx, key, r)
}

// PutAt is like Put, and sets the time that List reports.
func (d Dir) PutAt(key string, r io.Reader, stored time.Time) error {
	path := d.Path(key)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := atomicfile.Create(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Cleanup() }()
	for written := int64(checkEvery); written == checkEvery; {
		if err := d.CheckRoom(); err != nil {
			return err
		}
		if written, err = io.Copy(file, io.LimitReader(r, checkEvery)); err != nil {
			return err
		}
	}
	if err := os.Chtimes(file.Name(), stored, stored); err != nil {
		return err
	}
	if err := atomicfile.Commit(file, path); err != nil {
		return err
	}
	return atomicfile.Sync(string(d))
}

// CheckRoom returns a StorageFull error if the directory's disk has no room for 8 MiB more.
func (d Dir) CheckRoom() error {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(string(d), &disk); err != nil {
		return fmt.Errorf("get the free space for backups: %w", err)
	}
	if int64(disk.Bavail)*disk.Bsize < minFree+checkEvery {
		return model.Errorf(model.CodeStorageFull, "the backup would leave less than %d MiB free on the server's disk", minFree>>20).
			WithAction("ask an operator to free space in the server's data directory, or to run 'pleiad backup-storage set URL'")
	}
	return nil
}

// Open implements Store.
func (d Dir) Open(_ context.Context, key string) (io.ReadSeekCloser, error) {
	file, err := os.Open(d.Path(key))
	if err != nil {
		return nil, err
	}
	return file, nil
}

// List implements Store. It includes unfinished files, whose names start with a dot.
func (d Dir) List(_ context.Context, folder string) ([]Entry, error) {
	found, err := os.ReadDir(d.Path(folder))
	var all []Entry
	for _, e := range found {
		if info, err := e.Info(); err == nil { // otherwise it was deleted meanwhile
			all = append(all, Entry{e.Name(), info.ModTime(), info.Size()})
		}
	}
	return all, ignoreMissing(err)
}

// Walk implements Store. It includes unfinished files too.
func (d Dir) Walk(_ context.Context, folder string) ([]Entry, error) {
	var all []Entry
	err := fs.WalkDir(os.DirFS(d.Path(folder)), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return ignoreMissing(err)
		}

		if info, err := e.Info(); err == nil { // otherwise it was deleted meanwhile
			all = append(all, Entry{name, info.ModTime(), info.Size()})
		}
		return nil
	})
	return all, err
}

// Delete implements Store.
func (d Dir) Delete(_ context.Context, key string) error {
	return ignoreMissing(os.Remove(d.Path(key)))
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
