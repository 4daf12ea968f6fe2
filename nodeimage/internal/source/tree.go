package source

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
)

// WriteFile writes a file and its directories below root, whatever the umask. It replaces a link of
// that name instead of writing through it.
func WriteFile(root *os.Root, name string, content io.Reader, mode fs.FileMode) error {
	return replace(root, name, func() error {
		f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Chmod(mode), f.Close())
	})
}

// replace makes room for a file or link, and calls create.
func replace(root *os.Root, name string, create func() error) error {
	if err := mkdirAll(root, path.Dir(name)); err != nil {
		return err
	}
	if info, err := root.Lstat(name); err == nil && info.IsDir() {
		return fmt.Errorf("/%s is a directory, and cannot be replaced by a file", name)
	}
	if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return create()
}

// mkdirAll is like root.MkdirAll, but ignores the umask.
func mkdirAll(root *os.Root, name string) error {
	if _, err := root.Stat(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := mkdirAll(root, path.Dir(name)); err != nil {
		return err
	}
	if err := root.Mkdir(name, 0o755); err != nil {
		return err
	}
	return root.Chmod(name, 0o755)
}

// Merge copies everything in the directory from into the directory to. Directories that exist keep
// their modes, and so do links to them, such as Debian's /lib.
func Merge(from, to string) error { return mergeAt(from, to, ".") }

// mergeAt copies into the directory below, which is a path in to.
func mergeAt(from, to, below string) error {
	root, err := os.OpenRoot(to)
	if err != nil {
		return err
	}
	defer root.Close()
	tree := os.DirFS(from)
	return fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return copyEntry(tree, name, root, path.Join(below, name))
	})
}

// copyEntry copies a file, a symbolic link, or a directory without its content.
func copyEntry(tree fs.FS, name string, root *os.Root, target string) error {
	info, err := fs.Lstat(tree, name)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return mkdirAll(root, target)
	case info.Mode().Type() == fs.ModeSymlink:
		link, err := fs.ReadLink(tree, name)
		if err != nil {
			return err
		}
		return replace(root, target, func() error { return root.Symlink(link, target) })
	}
	f, err := tree.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return WriteFile(root, target, f, info.Mode().Perm())
}
