//go:build linux

// Package imagefile stores the files of uploaded images in a directory of the
// server. The payloads of each image are extracted, ready for streaming to hosts.
//
// An upload is written to a temporary directory and verified on the way. When it is
// complete and synced to disk, it is renamed to its id. Open removes incomplete
// uploads and deletions after a crash. Prune removes images that were stored but not
// recorded.
//
// Export and Import copy an image from the Store of one server to that of another.
//
// A Store is safe for concurrent use if each upload has a unique id. It exists only on
// Linux; the functions that inspect a file are also for the command line on other systems.
package imagefile

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// Store stores images below a directory.
type Store struct {
	dir string
}

// File describes a stored image.
type File struct {
	// Size and SHA256 (hexadecimal) describe the uploaded file.
	Size     int64             `json:"size"`
	SHA256   string            `json:"sha256"`
	Manifest *archive.Manifest `json:"manifest"`
	// Checked is set once the payloads have passed the checks of an upload.
	Checked bool `json:"checked,omitempty"`
}

const (
	descriptor = "image.json"
	partial    = ".partial-"
)

// Open opens the directory, or creates it with mode 0700, and removes incomplete
// uploads and deletions.
func Open(dir string) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open image directory: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("open image directory: %w", err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), partial) {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return nil, fmt.Errorf("remove unfinished upload: %w", err)
			}
		}
	}
	return &Store{dir}, nil
}

// Prune deletes the images that are not known and returns their ids, even if it also
// returns an error. It must not run concurrently with Save, because a new image may
// not be known yet. Files that are not images stay.
func (s *Store) Prune(known func(id string) bool) (pruned []string, err error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, fmt.Errorf("read image directory: %w", err)
	}
	for _, e := range entries {
		id := e.Name()
		if strings.HasPrefix(id, partial) || known(id) {
			continue
		}
		if _, err := os.Stat(filepath.Join(s.dir, id, descriptor)); err != nil {
			continue // not made by Save
		}
		if err := s.Delete(id); err != nil {
			return pruned, err
		}
		pruned = append(pruned, id)
	}
	return pruned, nil
}

// Save stores the image read from r under id. The image can be a node image archive
// or a hypervisor's image, and either can be compressed. A raw disk becomes a qcow2
// disk. If the file or the disk is the cause of a failure, the error is a *model.Error
// with code UnsupportedImageFileType, ImageUploadError or StorageFull. After success,
// the image is synced to disk.
func (s *Store) Save(ctx context.Context, id string, r io.Reader) (*File, error) {
	return s.save(id, func(dir string) (*File, error) {
		in := &meter{r: r, sum: sha256.New()}
		m, err := s.receive(ctx, dir, in)
		return &File{Size: in.n, SHA256: in.digest(), Manifest: m, Checked: true}, err
	})
}

// Import stores an image that another Store exports and verifies its payloads. size
// and sha256 describe the file that the user uploaded there. Errors are as for Save.
func (s *Store) Import(ctx context.Context, id string, size int64, sha256 string, r io.Reader) error {
	_, err := s.save(id, func(dir string) (*File, error) {
		m, err := s.extract(ctx, dir, r)
		if err == nil {
			_, err = io.Copy(io.Discard, r) // the padding
		}
		return &File{Size: size, SHA256: sha256, Manifest: m}, err
	})
	return err
}

// Export writes an image for Import. If the image does not exist, it returns
// fs.ErrNotExist.
func (s *Store) Export(id string, w io.Writer) error {
	f, err := s.Describe(id)
	if err != nil {
		return err
	}
	return archive.Write(w, f.Manifest, filepath.Join(s.dir, id))
}

// save stores the payloads that fill writes to a directory.
func (s *Store) save(id string, fill func(dir string) (*File, error)) (_ *File, err error) {
	tmp := filepath.Join(s.dir, partial+id)
	if err := os.Mkdir(tmp, 0o700); err != nil {
		return nil, storageError("create a directory for the image", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()
	f, err := fill(tmp)
	if err != nil {
		return nil, uploadError(err)
	}
	return f, s.keep(tmp, id, f)
}

// extract writes the payloads of an archive to dir, and verifies their checksums.
func (s *Store) extract(ctx context.Context, dir string, r io.Reader) (*archive.Manifest, error) {
	a, err := archive.Open(r)
	if err != nil {
		return nil, err
	}
	if err := s.checkSpace(a.Manifest().Size()); err != nil {
		return nil, err
	}
	return a.Manifest(), a.Extract(ctx, dir)
}

// keep writes the description of an image and moves its files from tmp to id.
func (s *Store) keep(tmp, id string, f *File) error {
	b, err := json.Marshal(f)
	if err != nil {
		return fmt.Errorf("describe image: %w", err)
	}
	if err := os.WriteFile(filepath.Join(tmp, descriptor), b, 0o600); err != nil {
		return storageError("write the description of the image", err)
	}
	if err := syncTree(tmp); err != nil {
		return storageError("store the image", err)
	}
	if err := os.Rename(tmp, filepath.Join(s.dir, id)); err != nil {
		return storageError("store the image", err)
	}
	if err := atomicfile.Sync(s.dir); err != nil {
		return errors.Join(storageError("store the image", err), s.Delete(id))
	}
	return nil
}

// syncTree syncs a directory and everything below it to disk. The payloads have been
// synced before, so this is fast.
func syncTree(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return atomicfile.Sync(path)
	})
}

// checkSpace returns an error if the disk has no space for an upload of this size
// plus 10%, so that a large upload fails at its start.
func (s *Store) checkSpace(size int64) error {
	free, err := s.freeSpace()
	if err != nil {
		return err
	}
	if need := size + size/10; need > free {
		return model.Errorf(model.CodeStorageFull,
			"not enough disk space on the server: the image needs %d MiB, %d MiB are free", need>>20, free>>20).
			WithAction("delete unused images, or free space in the server's data directory")
	}
	return nil
}

// checkReserve stops a file of unknown size before it fills the disk, which the store may share.
func (s *Store) checkReserve(written int64) error {
	const reserve = 256 << 20
	free, err := s.freeSpace()
	if err == nil && free < max(reserve, written/10) {
		return model.Errorf(model.CodeStorageFull,
			"not enough disk space on the server: only %d MiB are free after the first %d MiB of the image", free>>20, written>>20).
			WithAction("delete unused images, or free space in the server's data directory")
	}
	return err
}

func (s *Store) freeSpace() (int64, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(s.dir, &st); err != nil {
		return 0, fmt.Errorf("get the free space of the image directory: %w", err)
	}
	return int64(st.Bavail) * st.Bsize, nil
}

// Describe returns the description of a stored image. If the image does not exist, it
// returns fs.ErrNotExist.
func (s *Store) Describe(id string) (*File, error) {
	b, err := os.ReadFile(filepath.Join(s.dir, id, descriptor))
	if err != nil {
		return nil, fmt.Errorf("read image %s: %w", id, err)
	}
	var f File
	if err := json.Unmarshal(b, &f); err != nil {
		return nil, fmt.Errorf("read image %s: %w", id, err)
	}
	if f.Manifest == nil {
		return nil, fmt.Errorf("read image %s: the description has no manifest", id)
	}
	if err := f.Manifest.Validate(); err != nil {
		return nil, fmt.Errorf("read image %s: %w", id, err)
	}
	return &f, nil
}

// OpenPayload opens the payload with the given format. If the image has none, it
// returns fs.ErrNotExist. The caller must close the file.
func (s *Store) OpenPayload(id string, format archive.Format) (*os.File, error) {
	f, err := s.Describe(id)
	if err != nil {
		return nil, err
	}
	p, ok := f.Manifest.Payload(format)
	if !ok {
		return nil, fmt.Errorf("image %s has no payload of format %s: %w", id, format, fs.ErrNotExist)
	}
	return os.Open(filepath.Join(s.dir, id, filepath.FromSlash(p.Path)))
}

// Rename changes the id of an image. If the new id is in use, it returns fs.ErrExist.
func (s *Store) Rename(from, to string) error {
	if _, err := os.Lstat(filepath.Join(s.dir, to)); err == nil {
		return fmt.Errorf("rename image %s to %s: %w", from, to, fs.ErrExist)
	}
	if err := os.Rename(filepath.Join(s.dir, from), filepath.Join(s.dir, to)); err != nil {
		return fmt.Errorf("rename image %s: %w", from, err)
	}
	return atomicfile.Sync(s.dir)
}

// Delete removes an image. It is not an error if the image does not exist. The image
// is renamed first, so that after a crash Open removes the rest.
func (s *Store) Delete(id string) error {
	tmp := filepath.Join(s.dir, partial+id)
	err := os.Rename(filepath.Join(s.dir, id), tmp)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = os.RemoveAll(tmp)
	}
	if err != nil {
		return fmt.Errorf("delete image %s: %w", id, err)
	}
	return nil
}

// meter counts and hashes the bytes that are read through it.
type meter struct {
	r   io.Reader
	n   int64
	sum hash.Hash
}

func (m *meter) Read(p []byte) (int, error) {
	n, err := m.r.Read(p)
	m.n += int64(n)
	m.sum.Write(p[:n])
	return n, err
}

func (m *meter) digest() string { return hex.EncodeToString(m.sum.Sum(nil)) }
