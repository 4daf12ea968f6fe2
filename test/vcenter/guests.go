package vcenter

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lxdimage"
)

const (
	// guestinfoDir has a file for each of the VM's guestinfo variables.
	guestinfoDir = "/.guestinfo"
	// rpctool replaces the program of VMware Tools, which asks the hypervisor through an I/O port.
	rpctool       = "vmware-rpctool"
	rpctoolScript = `#!/bin/sh
cat "` + guestinfoDir + `/${1#info-get }" 2>/dev/null || { echo "No value found" >&2; exit 1; }
echo
`
	// DiskDir is where a guest finds its data disks. They are files instead of block devices.
	DiskDir = "/dev/disk/by-id/"
)

// guests implements vspheretest.Guests with a container for each VM. The simulator's tasks
// cannot be canceled, so calls of the LXD driver end only at the driver's own deadlines.
type guests struct {
	dir, bridge, socket string

	lxd hypervisor.Driver
	api *lxdapi.Client // for what the driver does not offer

	// stopping allows one stop at a time. With three at once, LXD 5.0 has hung for a minute.
	stopping sync.Mutex
}

// path returns the place of a file that containers mount. Their root is an ordinary user of the
// machine, so only the directory protects it.
func (g *guests) path(name string) string { return filepath.Join(g.dir, "mounts", name) }

// container returns the name that the LXD driver gives to a VM's container.
func container(id string) string { return "pleiad-" + id }

// PowerOn reports no addresses, because the guest has yet to configure them.
func (g *guests) PowerOn(vm vspheretest.VM) ([]string, error) {
	ctx := context.Background()
	// Without a name, addresses and user data in the spec, the guest depends on guestinfo.
	spec := hypervisor.VMSpec{ID: vm.ID, ImageID: lxdimage.ID, Node: true}
	for _, nic := range vm.NICs {
		spec.Networks = append(spec.Networks, model.VMNetwork{Network: g.bridge, MACAddress: nic.MAC})
	}
	c, err := g.lxd.CreateVM(ctx, spec)
	if err != nil {
		return nil, err
	}
	if c.Power == hypervisor.Stopped {
		if err := g.prepareBoot(ctx, vm); err != nil {
			return nil, err
		}
	}
	return nil, g.lxd.StartVM(ctx, vm.ID)
}

// prepareBoot applies the VM's current configuration to its stopped container.
func (g *guests) prepareBoot(ctx context.Context, vm vspheretest.VM) error {
	variables := g.path(vm.ID)
	if err := errors.Join(os.RemoveAll(variables), os.Mkdir(variables, 0o755)); err != nil {
		return err
	}
	for key, value := range vm.GuestInfo {
		if err := os.WriteFile(filepath.Join(variables, filepath.Base(key)), []byte(value), 0o644); err != nil {
			return err
		}
	}
	if err := g.lxd.ResizeVM(ctx, vm.ID, model.Capacity{MilliCPU: 1000 * int64(vm.CPUs), Memory: vm.Memory}); err != nil {
		return err
	}
	return g.update(vm, func(c *lxdapi.InstancePut) {
		c.Config["security.devlxd"] = "false"
		if console := "\nlxc.console.logfile = " + vm.Console; vm.Console != "" && !strings.HasSuffix(c.Config["raw.lxc"], console) {
			c.Config["raw.lxc"] += console
		}
		c.Devices["guestinfo"] = mount(variables, guestinfoDir)
		c.Devices[rpctool] = mount(g.path(rpctool), "/usr/local/bin/"+rpctool)
	})
}

func (g *guests) ChangeDisks(vm vspheretest.VM) error {
	return g.update(vm, func(*lxdapi.InstancePut) {})
}

func (g *guests) PowerOff(vm vspheretest.VM) error {
	g.stopping.Lock()
	defer g.stopping.Unlock()
	return g.lxd.StopVM(context.Background(), vm.ID, 0)
}

func (g *guests) Suspend(vm vspheretest.VM) error {
	return g.lxd.SuspendVM(context.Background(), vm.ID)
}

func (g *guests) Destroy(vm vspheretest.VM) error {
	return g.lxd.DeleteVM(context.Background(), vm.ID)
}

// update edits a container, and mounts the datastore's files of all disks but the root disk.
func (g *guests) update(vm vspheretest.VM, edit func(*lxdapi.InstancePut)) error {
	if len(vm.Disks) == 0 {
		return errors.New("the VM has no root disk")
	}
	disks := lxdapi.Devices{}
	for _, disk := range vm.Disks[1:] {
		if err := os.Chmod(disk.File, 0o666); err != nil { // the datastore's directory is private
			return err
		}
		disks[disk.UUID] = mount(disk.File, DiskDir+disk.UUID)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return lxdapi.Update(ctx, g.api, lxdapi.Path("instances", container(vm.ID)), func(c *lxdapi.InstancePut) bool {
		maps.DeleteFunc(c.Devices, func(_ string, d map[string]string) bool { return strings.HasPrefix(d["path"], DiskDir) })
		maps.Copy(c.Devices, disks)
		edit(c)
		return true
	})
}

func mount(source, path string) map[string]string {
	return map[string]string{"type": "disk", "source": source, "path": path}
}
