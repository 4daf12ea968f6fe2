package archive

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// copyBuffer is the size of the buffer for copying payloads, in bytes.
const copyBuffer = 1 << 20

// Reader reads an archive from start to end.
type Reader struct {
	manifest *Manifest
	tar      *tar.Reader
	done     bool
}

// Open reads and validates the manifest at the start of r and nothing after it.
// The error wraps ErrNotImage, ErrUnsupported, ErrInvalid, ErrTruncated or an
// error of r.
func Open(r io.Reader) (*Reader, error) {
	// Read the first block separately, to distinguish empty and short files from
	// files that are not a tar.
	block := make([]byte, 512)
	n, err := io.ReadFull(r, block)
	switch {
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: the file is empty", ErrNotImage)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%w: the file has only %d bytes", ErrNotImage, n)
	case err != nil:
		return nil, fmt.Errorf("read node image archive: %w", err)
	}
	tr := tar.NewReader(io.MultiReader(bytes.NewReader(block), r))
	h, err := tr.Next()
	switch {
	case errors.Is(err, tar.ErrHeader), errors.Is(err, io.EOF):
		return nil, fmt.Errorf("%w: not a tar file", ErrNotImage)
	case err != nil:
		return nil, readError("first header", err)
	case h.Name != ManifestName || h.Typeflag != tar.TypeReg:
		return nil, fmt.Errorf("%w: the first entry is %q, want %q", ErrNotImage, h.Name, ManifestName)
	case h.Size > MaxManifestSize:
		return nil, fmt.Errorf("%w: manifest has %d bytes, limit is %d", ErrInvalid, h.Size, MaxManifestSize)
	}
	data, err := io.ReadAll(io.LimitReader(tr, MaxManifestSize+1))
	if err != nil {
		return nil, readError(ManifestName, err)
	}
	m, err := ParseManifest(data)
	if err != nil {
		return nil, err
	}
	return &Reader{manifest: m, tar: tr}, nil
}

// ReadManifest reads and validates the manifest at the start of r.
func ReadManifest(r io.Reader) (*Manifest, error) {
	a, err := Open(r)
	if err != nil {
		return nil, err
	}
	return a.manifest, nil
}

// Manifest returns the archive's manifest. The caller must not change it.
func (a *Reader) Manifest() *Manifest { return a.manifest }

// Extract writes every payload to its path below dir and verifies it. It syncs the
// files to disk and never replaces an existing file. If it fails, it removes the
// files that it created. Besides I/O errors it returns ErrInvalid, ErrTruncated or
// ErrChecksum, wrapped. A Reader allows one call of Extract or Verify.
func (a *Reader) Extract(ctx context.Context, dir string) (err error) {
	var made []string
	defer func() {
		if err != nil {
			for _, name := range made {
				err = errors.Join(err, os.Remove(name))
			}
		}
	}()
	return a.each(ctx, func(p Payload) (io.WriteCloser, error) {
		name := filepath.Join(dir, filepath.FromSlash(p.Path))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return nil, err
		}
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return nil, err
		}
		made = append(made, name)
		return syncedFile{f}, nil
	})
}

// Verify reads and verifies every payload like Extract, but writes no files.
func (a *Reader) Verify(ctx context.Context) error {
	return a.each(ctx, func(Payload) (io.WriteCloser, error) { return discard{}, nil })
}

func (a *Reader) each(ctx context.Context, create func(Payload) (io.WriteCloser, error)) error {
	if a.done {
		return errors.New("node image archive: payloads were already read")
	}
	a.done = true
	buf := make([]byte, copyBuffer)
	for _, p := range a.manifest.Payloads {
		h, err := a.tar.Next()
		if errors.Is(err, io.EOF) {
			return fmt.Errorf("%w: payload %s is missing", ErrTruncated, p.Path)
		}
		if err != nil {
			return readError("header of "+p.Path, err)
		}
		if h.Name != p.Path || h.Typeflag != tar.TypeReg {
			return fmt.Errorf("%w: got entry %q, want payload %q", ErrInvalid, h.Name, p.Path)
		}
		if h.Size != p.Size {
			return fmt.Errorf("%w: payload %s has %d bytes, the manifest says %d", ErrInvalid, p.Path, h.Size, p.Size)
		}
		if err := a.copy(ctx, p, create, buf); err != nil {
			return err
		}
	}
	switch h, err := a.tar.Next(); {
	case err == nil:
		return fmt.Errorf("%w: entry %q is not in the manifest", ErrInvalid, h.Name)
	case !errors.Is(err, io.EOF):
		return readError("end of the archive", err)
	}
	return nil
}

func (a *Reader) copy(ctx context.Context, p Payload, create func(Payload) (io.WriteCloser, error), buf []byte) (err error) {
	w, err := create(p)
	if err != nil {
		return fmt.Errorf("extract %s: %w", p.Path, err)
	}
	defer func() {
		if cerr := w.Close(); cerr != nil && err == nil {
			err = fmt.Errorf("extract %s: %w", p.Path, cerr)
		}
	}()
	sum := sha256.New()
	for {
		if err := context.Cause(ctx); err != nil {
			return fmt.Errorf("extract %s: %w", p.Path, err)
		}
		n, rerr := a.tar.Read(buf)
		sum.Write(buf[:n])
		if _, err := w.Write(buf[:n]); err != nil {
			return fmt.Errorf("extract %s: %w", p.Path, err)
		}
		if errors.Is(rerr, io.EOF) {
			break
		}
		if rerr != nil {
			return readError(p.Path, rerr)
		}
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != p.SHA256 {
		return fmt.Errorf("%w: payload %s has SHA-256 %s, the manifest says %s", ErrChecksum, p.Path, got, p.SHA256)
	}
	return nil
}

func readError(where string, err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: unexpected end of file: %s", ErrTruncated, where)
	case errors.Is(err, tar.ErrHeader):
		return fmt.Errorf("%w: invalid tar header: %s", ErrInvalid, where)
	}
	return fmt.Errorf("read node image archive: %s: %w", where, err)
}

// syncedFile is a file whose Close syncs it to disk.
type syncedFile struct{ *os.File }

func (f syncedFile) Close() error { return errors.Join(f.Sync(), f.File.Close()) }

type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }
func (discard) Close() error                { return nil }
