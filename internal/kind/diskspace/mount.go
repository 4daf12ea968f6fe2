package diskspace

import (
	_ "embed"
)

// MountScript mounts a persistent disk, and formats it first if it is blank. It takes the path, its
// owner and the disk's serial number, which is empty if the host mounts the disk.
//
//go:embed scripts/mount.sh
var MountScript string

// GrowScript lets a mounted file system fill its block device. It takes the path and the size in bytes.
//
//go:embed scripts/grow.sh
var GrowScript string

// ClearScript makes a new disk blank, unless it seems to have been used. It takes the disk's serial number, and
// whether it may be a raw volume.
//
//go:embed scripts/clear.sh
var ClearScript string
