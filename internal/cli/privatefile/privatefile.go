// Package privatefile writes files that only their owner can read, such as tokens and keys.
// On Unix they have mode 0600, and on Windows an access control list that names only the owner.
// Both apply from the moment that a file is created.
package privatefile

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/input/userfile"
)

// Write atomically replaces the file at path. It creates missing directories.
func Write(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return Replace(path, writing(content))
}

// Edit is like Replace for a file that belongs to the user and to other programs. The file keeps
// its owner and, unless the edit adds a secret, its permissions.
func Edit(path string, content []byte, addsSecret bool) error {
	return replace(path, writing(content), func(f *os.File, old fs.FileInfo) error {
		return inherit(f, old, !addsSecret)
	})
}

// Replace atomically replaces the file at path with what write writes. After an error the file is
// unchanged. It follows symbolic links, and writes directly into pipes and devices.
func Replace(path string, write func(io.Writer) error) error {
	return replace(path, write, keepOwnerAtHome)
}

func writing(content []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}
}

// replace calls adapt with the new file if there is an old one.
func replace(path string, write func(io.Writer) error, adapt func(f *os.File, old fs.FileInfo) error) error {
	old, err := os.Stat(path) // also fails for links that the system forbids to follow
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case old != nil && !old.Mode().IsRegular():
		return writeInto(path, write)
	}
	path = followLinks(path)
	dir, name := filepath.Split(path)
	temporary := dir + "." + name + "-" + rand.Text()[:10]
	f, err := create(temporary)
	if err != nil {
		return err
	}
	if old != nil {
		err = adapt(f, old)
	}
	if err == nil {
		err = write(f)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = whileBusy(func() error { return os.Rename(temporary, path) })
	}
	if err != nil {
		_ = os.Remove(temporary) // the first error is the one to report
	}
	return err
}

func writeInto(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600) // with O_CREATE, Linux can refuse a stranger's pipe in /tmp
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

// followLinks returns the file that path leads to, which need not exist. It does not clean paths,
// because ".." after a linked directory is not the directory before it.
func followLinks(path string) string {
	const maxLinks = 40
	for range maxLinks {
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if dir, _ := filepath.Split(path); !filepath.IsAbs(target) {
			target = dir + target
		}
		path = target
	}
	return path
}

// Read reads a file that another process may be replacing.
func Read(path string) (content []byte, err error) {
	err = whileBusy(func() (err error) {
		content, err = userfile.Read(path, userfile.Large)
		return err
	})
	return content, err
}
