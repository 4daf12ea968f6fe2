package lxdhost

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// fuseTimeout is how long the program of a FUSE mount may take to answer.
const fuseTimeout = 30 * time.Second

// unmountDead removes the FUSE mounts under dir whose program was killed, and reports whether
// a working mount is left.
func unmountDead(ctx context.Context, dir string) (working bool, err error) {
	mounts, err := mountsUnder(dir)
	if err != nil {
		return false, err
	}
	for _, at := range mounts {
		dead, err := isDead(ctx, at)
		if err != nil {
			return false, err
		}
		if !dead {
			working = true
		} else if err := unix.Unmount(at, unix.MNT_DETACH); err != nil {
			return false, fmt.Errorf("unmount %s: %w", at, err)
		}
	}
	return working, nil
}

// isDead reports whether a FUSE mount has lost its program. If the program hangs, the system call
// cannot be canceled, and its goroutine ends with that program or with this one.
func isDead(ctx context.Context, at string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, fuseTimeout)
	defer cancel()
	answer := make(chan error, 1)
	go func() { answer <- unix.Statfs(at, new(unix.Statfs_t)) }()
	select {
	case err := <-answer:
		return errors.Is(err, unix.ENOTCONN), nil
	case <-ctx.Done():
		return false, fmt.Errorf("the file system at %s does not answer: %w; stop the program that serves it, and try again", at, ctx.Err())
	}
}
