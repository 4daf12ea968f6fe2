package ova

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/vmware/govmomi/find"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/ovf/importer"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
	"github.com/vmware/govmomi/vmdk"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	ovaFile  = "ova/node.ova"
	diskFile = "node-disk1.vmdk"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a program in dir, and returns its output.
func run(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// unpack returns a directory with the OVA and its files.
func unpack(t *testing.T) string {
	t.Helper()
	image := os.Getenv("PLEIAD_MACHINE_IMAGE")
	if image == "" {
		t.Skip("PLEIAD_MACHINE_IMAGE is not set; run 'make e2e' or 'make test-kvm'")
	}
	dir := t.TempDir()
	run(t, dir, "tar", "-xf", image, ovaFile)
	run(t, dir, "tar", "-xf", ovaFile)
	return dir
}

func TestImport(t *testing.T) {
	dir := unpack(t)
	if got, want := run(t, dir, "tar", "-tf", ovaFile), "node.ovf\nnode.mf\n"+diskFile+"\n"; got != want {
		t.Errorf("got files %q, want %q", got, want)
	}
	run(t, dir, "sha256sum", "--check", "--strict", "node.mf")
	disk, err := vmdk.Stat(filepath.Join(dir, diskFile)) // fails unless it is stream-optimized
	check(t, err)
	if disk.Capacity != model.RootDiskGB<<30 {
		t.Errorf("got a VMDK of %d bytes, want %d GiB, so that nodes can be linked clones", disk.Capacity, model.RootDiskGB)
	}

	simulator.Test(func(ctx context.Context, c *vim25.Client) {
		imp := importer.Importer{
			Client: c, Finder: find.NewFinder(c), Archive: &importer.TapeArchive{Path: filepath.Join(dir, ovaFile)},
			Log: func(line string) (int, error) { return len(line), nil },
		}
		imp.Datastore, err = imp.Finder.Datastore(ctx, "/DC0/datastore/LocalDS_0")
		check(t, err)
		imp.ResourcePool, err = imp.Finder.ResourcePool(ctx, "/DC0/host/DC0_C0/Resources")
		check(t, err)
		imp.Folder, err = imp.Finder.Folder(ctx, "/DC0/vm")
		check(t, err)
		ref, err := imp.Import(ctx, "*.ovf", importer.Options{
			NetworkMapping: []importer.Network{{Name: "VM Network", Network: "/DC0/network/VM Network"}},
		})
		check(t, err)

		var vm mo.VirtualMachine
		check(t, object.NewVirtualMachine(c, *ref).Properties(ctx, *ref, []string{"config"}, &vm))
		devices := object.VirtualDeviceList(vm.Config.Hardware.Device)
		for _, d := range []types.BaseVirtualDevice{&types.ParaVirtualSCSIController{}, &types.VirtualVmxnet3{}, &types.VirtualDisk{}} {
			if got := len(devices.SelectByType(d)); got != 1 {
				t.Fatalf("got %d devices of type %T, want 1", got, d)
			}
		}
		if got := devices.SelectByType(&types.VirtualDisk{})[0].(*types.VirtualDisk).CapacityInBytes; got != disk.Capacity {
			t.Errorf("got a disk of %d bytes, want the VMDK's %d", got, disk.Capacity)
		}
		isAgent := func(p types.VAppPropertyInfo) bool { return p.Id == "pleiad.agent" }
		if app := vm.Config.VAppConfig; app == nil || !slices.ContainsFunc(app.GetVmConfigInfo().Property, isAgent) {
			t.Errorf("got vApp configuration %+v, want the property pleiad.agent", app)
		}
	})
}
