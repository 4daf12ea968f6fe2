package source

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"

	"github.com/klauspost/compress/zstd"
)

// plainName is where the extractor puts a file that is not an archive.
const plainName = "file"

// extractor writes the content of an archive into a directory.
type extractor struct {
	root *os.Root
	// plain is true if the file was not an archive.
	plain bool
}

func startsWith(r *bufio.Reader, offset int, magic string) bool {
	head, _ := r.Peek(offset + len(magic)) // a shorter file does not match
	return len(head) >= offset && string(head[offset:]) == magic
}

// file extracts a file of any format.
func (x *extractor) file(ctx context.Context, f *os.File) error {
	r := bufio.NewReader(f)
	if !startsWith(r, 0, "PK\x03\x04") {
		return x.stream(ctx, r)
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	z, err := zip.NewReader(f, info.Size())
	if err != nil {
		return err
	}
	return x.zip(ctx, z)
}

// stream extracts a tar or a single file, either of which may be compressed.
func (x *extractor) stream(ctx context.Context, r *bufio.Reader) error {
	var content io.Reader = r
	switch {
	case startsWith(r, 0, "\x1f\x8b"):
		z, err := gzip.NewReader(r)
		if err != nil {
			return err
		}
		content = z
	case startsWith(r, 0, "BZh"):
		content = bzip2.NewReader(r)
	case startsWith(r, 0, "\x28\xb5\x2f\xfd"):
		z, err := zstd.NewReader(r)
		if err != nil {
			return err
		}
		defer z.Close()
		content = z
	case startsWith(r, 0, "\xfd7zXZ\x00"):
		return x.xz(ctx, r)
	}
	return x.uncompressed(ctx, content)
}

// xz uses the program, because Go's libraries for the format are several times slower.
func (x *extractor) xz(ctx context.Context, r io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "xz", "--decompress", "--stdout")
	cmd.Stdin, cmd.Stderr = r, &stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w; install xz-utils", err)
	}
	if err := x.uncompressed(ctx, out); err != nil {
		cancel()
		_ = cmd.Wait() // it reports the cancellation
		return err
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return nil
}

func (x *extractor) uncompressed(ctx context.Context, content io.Reader) error {
	r := bufio.NewReader(content)
	if x.plain = !startsWith(r, 257, "ustar"); x.plain {
		return x.add(plainName, 0, "", r)
	}
	archive := tar.NewReader(r)
	for ctx.Err() == nil {
		h, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF):
			_, err = io.Copy(io.Discard, r) // a decompressor verifies the data at its end
			return err
		case err != nil:
			return err
		case h.Typeflag != tar.TypeXGlobalHeader:
			if err := x.add(h.Name, h.FileInfo().Mode(), h.Linkname, archive); err != nil {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name) // an invalid pattern matches nothing
	return ok
}

// zip extracts a zip. A .conda file is a zip with two tars, which have the package's content.
func (x *extractor) zip(ctx context.Context, z *zip.Reader) error {
	conda := slices.ContainsFunc(z.File, func(f *zip.File) bool { return matches("info-*.tar.zst", f.Name) })
	for _, f := range z.File {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		r, err := f.Open()
		if err != nil {
			return err
		}
		switch {
		case !conda:
			err = x.addFromZip(f, r)
		case matches("*.tar.zst", f.Name):
			err = x.stream(ctx, bufio.NewReader(r))
		}
		if err := errors.Join(err, r.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (x *extractor) addFromZip(f *zip.File, r io.Reader) error {
	if f.Mode().Type() != fs.ModeSymlink {
		return x.add(f.Name, f.Mode(), "", r)
	}
	const maxPath = 4096
	target, err := io.ReadAll(io.LimitReader(r, maxPath))
	if err != nil {
		return err
	}
	return x.add(f.Name, f.Mode(), string(target), nil)
}

// add creates one entry. A regular file with a link is a hard link.
func (x *extractor) add(name string, mode fs.FileMode, link string, content io.Reader) error {
	if name = path.Clean(name); !fs.ValidPath(name) {
		return fmt.Errorf("the path %q leads out of the archive", name)
	}
	switch {
	case mode.IsDir():
		return mkdirAll(x.root, name)
	case mode.Type() == fs.ModeSymlink:
		if path.IsAbs(link) || !fs.ValidPath(path.Join(path.Dir(name), link)) {
			return fmt.Errorf("the link %q leads out of the archive, to %q", name, link)
		}
		return replace(x.root, name, func() error { return x.root.Symlink(link, name) })
	case !mode.IsRegular():
		return fmt.Errorf("%q is not a file, directory or link", name)
	case link != "":
		return replace(x.root, name, func() error { return x.root.Link(link, name) })
	}
	r := bufio.NewReader(content)
	// Zips that were made on Windows have no modes.
	if mode&0o111 != 0 || startsWith(r, 0, "#!") || startsWith(r, 0, "\x7fELF") {
		return WriteFile(x.root, name, r, 0o755)
	}
	return WriteFile(x.root, name, r, 0o644)
}

// paths lists everything that was extracted. It refuses links that lead out by way of other links.
func (x *extractor) paths() ([]string, error) {
	var names []string
	err := fs.WalkDir(x.root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		names = append(names, name)
		if d.Type() != fs.ModeSymlink {
			return nil
		}
		if _, err := x.root.Stat(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the link %q leads out of the archive, or cannot be followed: %w", name, err)
		}
		return nil
	})
	return names, err
}
