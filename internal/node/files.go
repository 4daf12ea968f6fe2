package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
)

// writeFile replaces the file at path atomically, unless it already has this content and mode. It
// creates missing parent directories with mode 0755, and reports whether it changed the file.
func writeFile(path string, content []byte, mode fs.FileMode) (changed bool, err error) {
	if same, err := hasContent(path, content, mode); err != nil || same {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return false, err
	}
	if err := atomicfile.Write(path, content, mode); err != nil {
		return false, err
	}
	return true, nil
}

// setOwner gives a file to a user and the user's group.
func setOwner(path, name string) error {
	owner, err := user.Lookup(name)
	if err != nil {
		return fmt.Errorf("owner of %s: %w", path, err)
	}
	uid, err1 := strconv.Atoi(owner.Uid)
	gid, err2 := strconv.Atoi(owner.Gid)
	if err := errors.Join(err1, err2); err != nil {
		return fmt.Errorf("owner of %s: %w", path, err)
	}
	return os.Lchown(path, uid, gid)
}

// hasContent reports whether path is a regular file with this content and mode.
func hasContent(path string, content []byte, mode fs.FileMode) (bool, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return false, nil // any obstacle is reported when the file is created
	case err != nil:
		return false, err
	case info.IsDir():
		return false, fmt.Errorf("%s is a directory", path)
	case info.Mode() != mode || info.Size() != int64(len(content)):
		return false, nil
	}
	old, err := os.ReadFile(path)
	if err != nil {
		return false, err
	}
	return bytes.Equal(old, content), nil
}

// fileMode converts permission bits in octal form, including setuid, setgid and
// sticky, to Go's.
func fileMode(octal uint64) fs.FileMode {
	m := fs.FileMode(octal & 0o777)
	for bit, flag := range map[uint64]fs.FileMode{0o4000: fs.ModeSetuid, 0o2000: fs.ModeSetgid, 0o1000: fs.ModeSticky} {
		if octal&bit != 0 {
			m |= flag
		}
	}
	return m
}
