// Package atomicfile replaces files atomically and durably: after a crash or a
// loss of power, a file has its old content or its new content, never a part.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/renameio/v2"
)

// Write replaces the file at path. It does not follow a symbolic link there,
// but replaces the link.
func Write(path string, content []byte, mode fs.FileMode) error {
	f, err := Create(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Cleanup() }()
	_, err = f.Write(content)
	if err = errors.Join(err, f.Chmod(mode)); err != nil {
		return err
	}
	return Commit(f, path)
}

// Create returns a new file that Commit puts at path. It is readable by its
// owner only. The caller must call its Cleanup method, also after Commit.
func Create(path string) (*renameio.PendingFile, error) {
	return renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)))
}

// Commit moves f to the path that it was created for. It also deletes the temporary files
// that crashed writers of this path left behind, because they may hold secrets.
func Commit(f *renameio.PendingFile, path string) error {
	if err := f.CloseAtomicallyReplace(); err != nil {
		return err
	}
	dir := filepath.Dir(path)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if suffix, ok := strings.CutPrefix(e.Name(), "."+filepath.Base(path)); ok && randomSuffix.MatchString(suffix) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, Sync(dir))
}

// randomSuffix matches the 63-bit number that renameio appends to temporary names.
var randomSuffix = regexp.MustCompile(`^[0-9]{11,19}$`)

// Sync flushes a file, or the entries of a directory, to disk.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
