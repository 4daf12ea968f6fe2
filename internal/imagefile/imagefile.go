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
	"bufio"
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

	"github.com/pleiad/pleiad/internal/atomicfile"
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
// or a file that a hypervisor accepts as it is (see BareFormat). If the file or the
// disk is the cause of a failure, the error is a *model.Error with code
// UnsupportedImageFileType, ImageUploadError or StorageFull. After success, the image
// is synced to disk.
func (s *Store) Save(ctx context.Context, id string, r io.Reader) (*File, error) {
	head := bufio.NewReader(r)
	switch format, err := BareFormat(head); {
	case err != nil:
		return nil, uploadError(err)
	case format != "":
		return s.saveBare(ctx, id, format, head)
	}
	return s.save(ctx, id, head, nil)
}

// Import stores an image that another Store exports and verifies its payloads. size
// and sha256 describe the file that the user uploaded there. Errors are as for Save.
func (s *Store) Import(ctx context.Context, id string, size int64, sha256 string, r io.Reader) error {
	_, err := s.save(ctx, id, r, &File{Size: size, SHA256: sha256})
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

func (s *Store) save(ctx context.Context, id string, r io.Reader, uploaded *File) (_ *File, err error) {
	tmp := filepath.Join(s.dir, partial+id)
	if err := os.Mkdir(tmp, 0o700); err != nil {
		return nil, storageError("create a directory for the image", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()
	in := &meter{r: r, sum: sha256.New()}
	a, err := archive.Open(in)
	if err != nil {
		return nil, uploadError(err)
	}
	if err := s.checkSpace(a.Manifest().Size()); err != nil {
		return nil, err
	}
	if err := a.Extract(ctx, tmp); err != nil {
		return nil, uploadError(err)
	}
	// Read the padding after the archive too, because the digest covers the whole upload.
	if _, err := io.Copy(io.Discard, in); err != nil {
		return nil, uploadError(err)
	}
	f := &File{Size: in.n, SHA256: hex.EncodeToString(in.sum.Sum(nil)), Manifest: a.Manifest()}
	if uploaded != nil {
		// The exported archive can differ from the user's upload, for example in its
		// padding. Extract has verified the payloads.
		f.Size, f.SHA256 = uploaded.Size, uploaded.SHA256
	} else if err := checkPayloads(tmp, f.Manifest); err != nil {
		return nil, err
	}
	return f, s.keep(tmp, id, f)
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
	var st syscall.Statfs_t
	if err := syscall.Statfs(s.dir, &st); err != nil {
		return fmt.Errorf("get the free space of the image directory: %w", err)
	}
	free := int64(st.Bavail) * st.Bsize
	if need := size + size/10; need > free {
		return model.Errorf(model.CodeStorageFull,
			"not enough disk space on the server: the image needs %d MiB, %d MiB are free", need>>20, free>>20).
			WithAction("delete unused images, or free space in the server's data directory")
	}
	return nil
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

func storageError(action string, err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return model.Errorf(model.CodeStorageFull, "cannot %s: the server's disk is full", action).
			WithAction("free space in the server's data directory")
	}
	return fmt.Errorf("%s: %w", action, err)
}

// uploadError converts errors of the uploaded file, the connection and the disk to
// *model.Error.
func uploadError(err error) error {
	var known *model.Error
	switch {
	case errors.As(err, &known):
		return err
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return storageError("receive the image", err)
	case errors.Is(err, archive.ErrNotImage), errors.Is(err, archive.ErrUnsupported):
		return model.Errorf(model.CodeUnsupportedImageFileType, "%v", err).
			WithAction("upload a file made by 'pleiad image build', an LXD image in one file (a tar compressed with gzip, xz or zstd), a qcow2 disk, an OVA or a stream-optimized VMDK")
	case errors.Is(err, archive.ErrTruncated), errors.Is(err, archive.ErrChecksum), errors.Is(err, archive.ErrInvalid):
		return model.Errorf(model.CodeImageUploadError, "%v", err).
			WithAction("upload the file again; if that fails too, build it again")
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return model.Errorf(model.CodeImageUploadError, "the upload was interrupted").WithAction("upload the file again")
	default:
		return err
	}
}
