package csi

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A guest notices a new disk shortly after the host has attached it.
const deviceTimeout, deviceInterval = 30 * time.Second, 100 * time.Millisecond

// devices finds SCSI and NVMe disks in a directory like /sys/block. The links in /dev/disk are no help,
// because nodes do not let udev examine their disks at boot.
type devices string

// find returns the path of the first matching disk, or "".
func (d devices) find(match func(device, serial string) bool) string {
	entries, _ := os.ReadDir(string(d)) // a container may not be allowed to
	for _, e := range entries {
		page, err := os.ReadFile(filepath.Join(string(d), e.Name(), "device", "vpd_pg80"))
		if err != nil {
			page, err = os.ReadFile(filepath.Join(string(d), e.Name(), "device", "serial"))
		}
		if device := "/dev/" + e.Name(); err == nil && match(device, strings.TrimRight(string(page), "\x00 \n")) {
			return device
		}
	}
	return ""
}

// await waits for the disk whose serial number has the given ending.
func (d devices) await(ctx context.Context, ending string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, deviceTimeout)
	defer cancel()
	for {
		if device := d.find(func(_, serial string) bool { return strings.HasSuffix(strings.ToLower(serial), ending) }); device != "" {
			return device, nil
		}
		select {
		case <-ctx.Done():
			return "", status.Errorf(codes.NotFound, "the node has no disk with the serial number %s", ending)
		case <-time.After(deviceInterval):
		}
	}
}

// numbered returns the disk with a device number, or "".
func (d devices) numbered(number uint64) string {
	return d.find(func(device, _ string) bool {
		var s unix.Stat_t
		return unix.Stat(device, &s) == nil && s.Rdev == number
	})
}

// rescan makes the kernel read the size of a disk again.
func (d devices) rescan(device string) error {
	name, trigger := filepath.Base(device), "rescan"
	if strings.HasPrefix(name, "nvme") {
		trigger = "rescan_controller"
	}
	return os.WriteFile(filepath.Join(string(d), name, "device", trigger), []byte("1"), 0o200)
}

func deviceSize(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.Seek(0, io.SeekEnd)
}
