package lxd_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"syscall"
	"testing"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
)

// testOwners passes a disk from node to node, as the controller does with a data disk. The last node is
// on another host, and its users have other ids there.
func testOwners(t *testing.T, first, second lxdtest.Host, create func(*testing.T, string, func(*hypervisor.VMSpec)) hypervisor.VMSpec) {
	t.Helper()
	const path, uid, gid = "/var/lib/data", 105, 110
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, hosts := t.Context(), map[string]lxdtest.Host{"first": first, "second": second}
	drivers := map[string]hypervisor.Driver{}
	disk := hypervisor.DiskSpec{ID: uuid.NewString(), Name: "data", Size: 64 << 20, Owner: "here"}
	for name, h := range hosts {
		drivers[name] = connect(t, hypervisor.Target{Address: "unix:" + h.Socket})
		t.Cleanup(func() { ok(drivers[name].DeleteDisk(context.Background(), disk.ID)) })
	}
	roots := map[int]bool{}
	// inNode calls use with the disk's directory in a new node, and the id that the node's root has on the host.
	inNode := func(host string, config map[string]string, use func(dir string, root int)) {
		d, api := drivers[host], operator(t, hosts[host])
		id := create(t, host, func(s *hypervisor.VMSpec) { s.Node, s.Workload = true, model.WorkloadPrograms }).ID
		must(t, api, http.MethodPatch, lxdapi.Path("instances", "pleiad-"+id), map[string]any{"config": config})
		ok(d.StartVM(ctx, id))
		ok(d.AttachDisk(ctx, id, hypervisor.DiskAt{DiskSpec: disk, Path: path}))
		process := fmt.Sprintf("/proc/%d", get[struct{ PID int }](t, api, lxdapi.Path("instances", "pleiad-"+id, "state")).PID)
		root, _ := ownerOf(t, process+"/root/")
		if root == 0 {
			t.Fatal("got a privileged node, want an unprivileged one")
		}
		roots[root] = true
		use(process+"/root"+path, root)
		ok(errors.Join(d.StopVM(ctx, id, 0), d.DetachDisk(ctx, id, disk.ID), d.DeleteVM(ctx, id)))
	}
	check := func(dir string, root int) {
		for _, name := range []string{dir, dir + "/table"} {
			if u, g := ownerOf(t, name); u-root != uid || g-root != gid {
				t.Errorf("got owner %d:%d of %s, want %d:%d", u-root, g-root, name, uid, gid)
			}
		}
	}

	ok(drivers["first"].CreateDisk(ctx, disk))
	inNode("first", nil, func(dir string, root int) {
		ok(os.WriteFile(dir+"/table", []byte("rows"), 0o600))
		ok(errors.Join(os.Chown(dir, root+uid, root+gid), os.Chown(dir+"/table", root+uid, root+gid)))
	})
	inNode("first", nil, check)
	var exported bytes.Buffer
	ok(drivers["first"].ExportDisk(ctx, disk.ID, &exported))
	ok(drivers["second"].ImportDisk(ctx, disk, &exported))
	inNode("second", map[string]string{"security.idmap.isolated": "true"}, check)
	if len(roots) != 2 {
		t.Errorf("got the host ids %v for root, want another one in the last node", roots)
	}
}

func ownerOf(t *testing.T, name string) (uid, gid int) {
	t.Helper()
	var stat syscall.Stat_t
	if err := syscall.Stat(name, &stat); err != nil {
		t.Fatal(err)
	}
	return int(stat.Uid), int(stat.Gid)
}
