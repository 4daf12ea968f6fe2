package lxdhost

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// unmountDead removes the FUSE mounts under dir whose program was killed, and reports whether
// a working mount is left.
func unmountDead(dir string) (working bool, err error) {
	mounts, err := mountsUnder(dir)
	if err != nil {
		return false, err
	}
	for _, at := range mounts {
		if err := unix.Statfs(at, new(unix.Statfs_t)); !errors.Is(err, unix.ENOTCONN) {
			working = true
		} else if err := unix.Unmount(at, unix.MNT_DETACH); err != nil {
			return false, fmt.Errorf("unmount %s: %w", at, err)
		}
	}
	return working, nil
}
