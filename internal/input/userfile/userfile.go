// Package userfile finds and reads the files that users name. It reads a file only up to a limit,
// so that the wrong file, such as a disk or /dev/zero, gets an error and costs no memory.
package userfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/pleiad/pleiad/internal/input"
)

// Limits of files, in bytes. They leave room for UTF-16 and for comments.
const (
	// Small is for secrets, keys, user data and the files of a kind's definition.
	Small = 1 * input.MB
	// Medium is for settings, certificates, host files and recipes.
	Medium = 8 * input.MB
	// Large is for files that programs write, such as kubeconfigs and manifests.
	Large = 64 * input.MB
)

// Read returns the content of a file or a pipe.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return readAndClose(f, path, limit)
}

// ReadIn is like Read for a file in a folder. It refuses a pipe, to which nobody would write.
func ReadIn(folder fs.FS, name string, limit int64) ([]byte, error) {
	if info, err := fs.Stat(folder, name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file; replace it with one, or remove it", name)
	}
	f, err := folder.Open(name)
	if err != nil {
		return nil, err
	}
	return readAndClose(f, name, limit)
}

func readAndClose(f fs.File, name string, limit int64) ([]byte, error) {
	defer func() { _ = f.Close() }()
	if info, err := f.Stat(); err == nil && info.Size() > limit {
		return nil, tooLarge(name, limit)
	}
	return ReadFrom(f, name, limit)
}

func tooLarge(name string, limit int64) error {
	return fmt.Errorf("%s is larger than %d MiB, which is the limit; check that it is the right file", name, limit/input.MB)
}

// ReadFrom is like Read for a stream, such as standard input.
func ReadFrom(r io.Reader, name string, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(data)) > limit {
		return nil, tooLarge(name, limit)
	}
	return data, err
}
