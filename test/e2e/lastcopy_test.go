package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	writeKeys = `for i in $(seq 1000); do echo "set kept-$i $i"; done | cli | grep -c OK`
	countKeys = `echo "$(cli --scan --pattern 'kept-*' | wc -l) keys"`
)

// resizeTwice tries to move a Valkey with one server to a new one that has not joined.
func resizeTwice(t *testing.T, d database) {
	first := d.holder(t)
	d.expect(t, "1000", writeKeys)

	d.underWrites(t, func() {
		d.b.run(t, time.Minute, "cluster", "resize", d.name, "--control-plane", "3", "--no-wait")
		d.refused(t, "none of the remaining nodes has it yet", "cluster", "resize", d.name, "--control-plane", "1", "--node", first.Name)
		d.b.run(t, 10*time.Minute, "cluster", "resize", d.name, "--control-plane", "1")
	})
	d.expect(t, "1000 keys", countKeys)

	d.b.run(t, 10*time.Minute, "cluster", "resize", d.name, "--control-plane", "3")
	d.b.run(t, 10*time.Minute, "cluster", "resize", d.name, "--control-plane", "1", "--node", first.Name)
	d.expect(t, "1000 keys", countKeys)
	if aside := disksSetAside(t, d.b); len(aside) > 0 {
		t.Errorf("got %+v, want no disk set aside while a healthy server has the data", aside)
	}
}

// recoverDuringReplacement asks for a recovery at each moment in which the only server of a Valkey is being replaced.
func recoverDuringReplacement(t *testing.T, d database) {
	d.expect(t, "deleted", `cli --scan --pattern 'kept-*' | sed 's/^/del /' | cli >/dev/null; echo deleted`)
	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)
	d.expect(t, "1000", writeKeys)

	d.underWrites(t, func() {
		d.b.run(t, time.Minute, "node", "replace", d.holder(t).Name, "--no-wait")
		eventually(t, "the server is replaced", 10*time.Minute, func() (bool, string) {
			out, refusal, err := d.b.try(t, time.Minute, "cluster", "recover", d.name, "--dry-run")
			if err == nil {
				t.Fatalf("got the plan\n%s\nwant a refusal", out)
			}
			return get[model.Cluster](t, d.b, "cluster", "show", d.name).TaskID == "", refusal
		})
	})
	d.repeat(t, "1000 keys", countKeys)

	// A user who insists gets the backup, and the disk with the newer keys stays.
	unplug(t, d.b, []model.VM{d.holder(t)})
	eventually(t, "a recovery from the backup is offered", 4*time.Minute, func() (bool, string) {
		_, refusal, err := d.b.try(t, time.Minute, "cluster", "recover", d.name, "--backup", backup.ID, "--dry-run")
		return err == nil, refusal
	})
	_, warnings, err := d.b.try(t, 15*time.Minute, "cluster", "recover", d.name, "--backup", backup.ID)
	check(t, err)

	aside := disksSetAside(t, d.b)
	if len(aside) != 1 || !strings.Contains(warnings, aside[0].Name) {
		t.Fatalf("got the disks %+v and the warnings %q, want one disk that the task names", aside, warnings)
	}
	checkDiskHas(t, d, aside[0], "kept-1000")
	d.b.run(t, 5*time.Minute, "disk", "delete", aside[0].ID)
}

// checkDiskHas attaches a disk to a new VM, and looks for a text in its files.
func checkDiskHas(t *testing.T, d database, disk model.Disk, text string) {
	t.Helper()
	vm := get[model.VM](t, d.b, "vm", "create", "-n", "rescue", "-f", "small", "-i", d.images[0], "-d", "root cluster-vm-disk boot=true")
	d.b.run(t, 5*time.Minute, "vm", "start", vm.ID)
	d.b.run(t, 5*time.Minute, "vm", "attach-disk", vm.ID, "--disk", disk.ID, "--path", "/old")

	host, instance := d.b.instanceOf(t, vm)
	if files := d.b.lxc(t, host, "exec", instance, "--", "grep", "-rl", text, "/old"); files == "" {
		t.Errorf("got no file with %q on disk %s", text, disk.Name)
	}

	d.b.run(t, 5*time.Minute, "vm", "stop", vm.ID)
	d.b.run(t, 5*time.Minute, "vm", "detach-disk", vm.ID, "--disk", disk.ID)
	d.b.run(t, 5*time.Minute, "vm", "delete", vm.ID)
}

func disksSetAside(t *testing.T, b *box) []model.Disk {
	t.Helper()
	return slices.DeleteFunc(get[[]model.Disk](t, b, "disk", "list"), func(d model.Disk) bool { return !d.IsSetAside() })
}

func (d database) refused(t *testing.T, want string, args ...string) {
	t.Helper()
	if out, problem, err := d.b.try(t, time.Minute, args...); err == nil || !strings.Contains(problem, want) {
		t.Fatalf("%q: got %v, %s%s; want a refusal with %q", args, err, out, problem, want)
	}
}
