package driverkit

import (
	"os"
	"path/filepath"
	"strings"
)

// MachineIDs returns the values by which this machine can be recognized in the facts of a host:
// the kernel's boot ID, the firmware's UUID and the addresses of physical network cards. It omits
// those that the process cannot read.
func MachineIDs() (ids []string) {
	for _, pattern := range []string{
		"/proc/sys/kernel/random/boot_id", "/sys/class/dmi/id/product_uuid",
		"/sys/class/net/*/device/net/*/address", "/sys/class/net/*/bonding_slave/perm_hwaddr",
	} {
		files, _ := filepath.Glob(pattern) // fails only for a malformed pattern
		for _, file := range files {
			if id, err := os.ReadFile(file); err == nil {
				ids = append(ids, strings.Fields(string(id))...)
			}
		}
	}
	return ids
}
