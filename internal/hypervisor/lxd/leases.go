package lxd

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// Up to v0.6.0, interfaces on a managed bridge had "ipv6.address: none". When LXD 5.0 or Incus 6.0 starts, it copies that
// word into the bridge's static leases. It then cannot read them, and starts no filtered instance on that bridge.

const keyIPv6, noAddress = "ipv6.address", "none"

func spoilsLeases(device map[string]string) bool {
	return device["network"] != "" && device[keyIPv6] == noAddress
}

func hasSpoilingDevice(inst *lxdapi.Instance) bool {
	for _, device := range inst.Devices {
		if spoilsLeases(device) {
			return true
		}
	}

	return false
}

func leasesAreSpoiled(err error) bool {
	return isAnswer(err) && strings.Contains(err.Error(), `IP address "[none]"`)
}

// leases mends those of one daemon.
type leases struct {
	turn driverkit.Locks
	// clean is set once none of our instances has the word, which saves a list for each start.
	clean atomic.Bool
}

// mend removes the word from all our stopped instances before one of them starts. A running one would lose its interface.
func (l *leases) mend(ctx context.Context, c *lxdapi.Client, starting *lxdapi.Instance) error {
	if starting.StatusCode != lxdapi.Stopped || l.clean.Load() && !hasSpoilingDevice(starting) {
		return nil
	}

	return l.turn.Do(ctx, "", func() error {
		all, err := lxdapi.List[lxdapi.Instance](ctx, c, lxdapi.Path("instances"))
		if err != nil {
			return err
		}

		all = slices.DeleteFunc(all, func(inst lxdapi.Instance) bool { return inst.Config[keyID] == "" || !hasSpoilingDevice(&inst) })
		l.clean.Store(len(all) == 0)

		for _, inst := range all {
			if inst.StatusCode != lxdapi.Stopped {
				continue
			}
			if err := lxdapi.Update(ctx, c, lxdapi.Path("instances", inst.Name), mendDevices); err != nil {
				return err
			}
		}

		return nil
	})
}

func mendDevices(put *lxdapi.InstancePut) (changed bool) {
	for _, device := range put.Devices {
		if !spoilsLeases(device) {
			continue
		}

		delete(device, keyIPv6)
		// This is the default. It makes the daemon replace the device and its lease, which an update would have to read.
		device["security.port_isolation"] = "false"
		changed = true
	}

	return changed
}

func spoiledLeases() error {
	return model.Errorf(model.CodeHypervisorError, "the daemon cannot read the static lease of a VM that an earlier release has created").
		WithAction(`as root on the host, run "sed -i 's/,\[none\]//' DIRECTORY/networks/*/dnsmasq.hosts/*" with the directory of the daemon's socket`)
}
