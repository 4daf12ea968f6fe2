package lxd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

const actionOldZFS = "upgrade to ZFS 2.2 or later, use a btrfs, LVM or dir pool, or use --isolation vm"

// hasZFSRoots reports whether containers in a pool run on ZFS itself. In block mode they run
// on another file system.
func hasZFSRoots(pool lxdapi.StoragePool) bool {
	blockMode := slices.Contains([]string{"true", "1", "yes", "on"}, strings.ToLower(pool.Config["volume.zfs.block_mode"]))
	return pool.Driver == "zfs" && !blockMode
}

// zfsVersion returns "" if the daemon does not report one.
func (p platform) zfsVersion() string {
	for _, driver := range p.StorageDrivers {
		if driver.Name == "zfs" {
			return driver.Version
		}
	}
	return ""
}

// runsPods reports whether containers in a pool can mount overlayfs, as Kubernetes nodes must.
func (p platform) runsPods(pool lxdapi.StoragePool) bool {
	v := parseVersion(p.zfsVersion())
	return !hasZFSRoots(pool) || v == version{} || v.atLeast(2, 2)
}

func (p platform) whyNoPods(pool lxdapi.StoragePool) string {
	return fmt.Sprintf("Kubernetes nodes cannot run in storage pool %s, because ZFS %s does not support overlayfs", pool.Name, p.zfsVersion())
}

// checkZFS refuses a host for containers if none of its pools can run pods.
func (p platform) checkZFS(pools []lxdapi.StoragePool) (found []model.Finding) {
	const check = "ZFS"
	problem := failed
	if slices.ContainsFunc(pools, p.runsPods) {
		problem = warning
	}
	for _, pool := range pools {
		if !p.runsPods(pool) {
			found = append(found, problem(check, p.whyNoPods(pool), actionOldZFS))
		} else if hasZFSRoots(pool) {
			found = append(found, passed(check, "Kubernetes nodes in storage pool "+pool.Name+" need an image built by Pleiad 0.5 or later; rebuild older images"))
		}
	}
	return found
}
