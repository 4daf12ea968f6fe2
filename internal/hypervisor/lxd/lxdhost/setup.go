package lxdhost

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// configure gives a new daemon its pool, network, default profile and address. It skips
// what exists, so that it can complete an interrupted configuration.
func configure(ctx context.Context, c Config, progress func(string)) error {
	client := lxdapi.Unix(c.socket())
	defer client.Close()
	if err := createPool(ctx, client, c, progress); err != nil {
		return err
	}
	if err := createNetwork(ctx, client, c, progress); err != nil {
		return err
	}
	if err := configureProfile(ctx, client, c); err != nil {
		return err
	}
	settings := map[string]string{"images.auto_update_interval": "0"}
	if c.HTTPSAddress != "" {
		settings["core.https_address"] = c.HTTPSAddress
	}
	if _, err := client.Do(ctx, http.MethodPatch, lxdapi.Path(), map[string]any{"config": settings}); err != nil {
		return fmt.Errorf("set the address of LXD to %q: %w", c.HTTPSAddress, err)
	}
	return nil
}

func createPool(ctx context.Context, client *lxdapi.Client, c Config, progress func(string)) error {
	err := client.Get(ctx, lxdapi.Path("storage-pools", poolName), &lxdapi.StoragePool{})
	if err == nil {
		return nil
	}
	if !lxdapi.HasStatus(err, http.StatusNotFound) {
		return fmt.Errorf("look up the storage pool: %w", err)
	}
	create := func(pool lxdapi.StoragePool) error {
		_, err := client.Do(ctx, http.MethodPost, lxdapi.Path("storage-pools"), pool)
		return err
	}
	if reason := whyNoBtrfs(); reason != "" {
		progress("every VM gets a full copy of its image: " + reason)
	} else {
		err := create(lxdapi.StoragePool{Name: poolName, Driver: "btrfs", Config: map[string]string{"size": strconv.FormatInt(c.PoolSize, 10) + "B"}})
		if err == nil {
			return nil
		}
		progress(fmt.Sprintf("every VM gets a full copy of its image: cannot create a btrfs pool: %v", err))
	}
	if err := create(lxdapi.StoragePool{Name: poolName, Driver: "dir"}); err != nil {
		return fmt.Errorf("create the storage pool: %w", err)
	}
	return nil
}

// whyNoBtrfs returns why the machine cannot have a btrfs pool, or an empty string. If the
// kernel can load modules, the only way to find out is to let LXD try.
func whyNoBtrfs() string {
	if _, err := exec.LookPath("mkfs.btrfs"); err != nil {
		return "mkfs.btrfs is missing (package btrfs-progs)"
	}
	if _, err := os.Stat("/dev/loop-control"); err != nil {
		return "this machine has no loop devices"
	}
	known, err := os.ReadFile("/proc/filesystems")
	if err != nil || strings.Contains(string(known), "\tbtrfs\n") {
		return ""
	}
	if _, err := exec.LookPath("modprobe"); err != nil {
		return "the kernel does not support btrfs"
	}
	return ""
}

func createNetwork(ctx context.Context, client *lxdapi.Client, c Config, progress func(string)) error {
	var network lxdapi.Network
	err := client.Get(ctx, lxdapi.Path("networks", c.Bridge), &network)
	switch {
	case err == nil && network.Managed == c.CreateBridge:
		return nil
	case err == nil:
		return fmt.Errorf("interface %s exists and is not a network of this daemon", c.Bridge)
	case !lxdapi.HasStatus(err, http.StatusNotFound):
		return fmt.Errorf("look up network %s: %w", c.Bridge, err)
	case !c.CreateBridge:
		return fmt.Errorf("bridge %s does not exist", c.Bridge)
	}
	progress(fmt.Sprintf("creating bridge %s with address %s", c.Bridge, c.Address))
	_, _, first, last := c.Ranges()
	post := lxdapi.Network{Name: c.Bridge, Type: "bridge", Config: map[string]string{
		"ipv4.address":     c.Address.String(),
		"ipv4.nat":         "true",
		"ipv4.dhcp.ranges": rangeOf(first, last),
		"ipv6.address":     "none",
		"dns.mode":         "none", // otherwise LXD refuses a VM with two subnets on this bridge
	}}
	if _, err := client.Do(ctx, http.MethodPost, lxdapi.Path("networks"), post); err != nil {
		return fmt.Errorf("create network %s: %w", c.Bridge, err)
	}
	return nil
}

func rangeOf(first, last netip.Addr) string { return first.String() + "-" + last.String() }

// configureProfile gives instances that people create by hand (lxc launch) a root disk and
// a network. The driver's own instances use no profile.
func configureProfile(ctx context.Context, client *lxdapi.Client, c Config) error {
	nic := map[string]string{"type": "nic", "name": "eth0", "network": c.Bridge}
	if !c.CreateBridge {
		nic = map[string]string{"type": "nic", "name": "eth0", "nictype": "bridged", "parent": c.Bridge}
	}
	return setProfileDevices(ctx, client, lxdapi.Devices{
		"eth0": nic,
		"root": {"type": "disk", "path": "/", "pool": poolName},
	})
}

func setProfileDevices(ctx context.Context, client *lxdapi.Client, devices lxdapi.Devices) error {
	err := lxdapi.Update(ctx, client, lxdapi.Path("profiles", "default"), func(p *lxdapi.Profile) bool {
		p.Devices = devices
		return true
	})
	if err != nil {
		return fmt.Errorf("update the default profile: %w", err)
	}
	return nil
}
