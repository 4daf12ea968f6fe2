package host

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

func bind(source, target string) error {
	if err := unix.Mount(source, target, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s: %w", target, err)
	}
	return nil
}

// shareMounts makes dir an empty mount point whose later mounts reach a running node.
func shareMounts(dir string) error {
	if err := unmount(dir); err != nil {
		return err
	}
	if err := bind(dir, dir); err != nil {
		return err
	}
	// It first leaves the group of its parent, where each disk would be mounted a second time.
	return errors.Join(unix.Mount("", dir, "", unix.MS_PRIVATE, ""), unix.Mount("", dir, "", unix.MS_SHARED, ""))
}

// unmount removes all mounts at a path and below them, even if they are in use.
func unmount(path string) error {
	for {
		err := unix.Unmount(path, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
		if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOENT) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("unmount %s: %w", path, err)
		}
	}
}

// syncFileSystem is much faster than syncing each file of a tree.
func syncFileSystem(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(f.Fd())), f.Close())
}
