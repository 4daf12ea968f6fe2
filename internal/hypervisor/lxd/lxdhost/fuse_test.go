package lxdhost

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestUnmountDead(t *testing.T) {
	if testing.Short() {
		t.Skip("needs root")
	}
	dir := t.TempDir()
	expect := func(wantWorking bool, wantMounts int) {
		t.Helper()
		working, err := unmountDead(t.Context(), dir)
		mounts, _ := mountsUnder(dir)
		if err != nil || working != wantWorking || len(mounts) != wantMounts {
			t.Errorf("got working=%t, %v and the mounts %q; want working=%t and %d mounts", working, err, mounts, wantWorking, wantMounts)
		}
	}
	mount := func(fsType, options string) {
		t.Helper()
		if err := unix.Mount("test", dir, fsType, 0, options); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }) // it may be gone
	}

	device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	mount("fuse", fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", device.Fd()))
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := unmountDead(ctx, dir); !errors.Is(err, context.DeadlineExceeded) { // nobody reads the device
		t.Errorf("got %v for a mount that hangs, want a timeout", err)
	}

	device.Close() // as when its program is killed
	expect(false, 0)

	mount("tmpfs", "")
	expect(true, 1)
}
