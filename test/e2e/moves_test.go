package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testMoves evacuates each host in turn, under a VM with data on its three kinds of disks.
func testMoves(t *testing.T, b *box) {
	b.run(t, time.Minute, "flavor", "create", "-n", "luggage", "-k", "persistent-disk", "-c", "persistent-disk.cost 1 COUNT")
	b.run(t, time.Minute, "disk", "create", "-n", "luggage", "-f", "luggage", "-c", "1")
	b.run(t, 3*time.Minute, "vm", "create", "-n", "traveller", "-f", "tiny", "-i", get[[]model.Image](t, b, "image", "list")[0].ID,
		"-d", "root cluster-vm-disk boot=true, scratch cluster-vm-disk 1")
	b.run(t, time.Minute, "vm", "attach-disk", "traveller", "-d", "luggage")
	b.run(t, time.Minute, "vm", "start", "traveller")
	show := func() model.VM { return get[model.VM](t, b, "vm", "show", "traveller") }
	inside := func(script string) string {
		host, name := b.instanceOf(t, show())
		return b.lxc(t, host, "exec", name, "--", "sh", "-ec", script) + b.lxc(t, host, "config", "get", name, "volatile.cloud-init.instance-id")
	}
	const files = "/root/note /mnt/scratch/note /mnt/luggage/note"
	const identity = "cat /etc/machine-id /sys/class/net/eth0/address " + files + "; stat -c '%u %a' " + files + "; hostname; ip -4 route"
	inside("rm -rf /var/lib/containerd /usr/bin/kube*; for f in " + files + "; do echo $f >$f; chown 1234 $f; done") // less to copy
	t.Logf("MiB on the root disk: %s", strings.Fields(inside("du -smx /"))[0])
	for range 2 {
		want, from := inside("date >>/root/note; "+identity), show().Host
		b.run(t, 4*time.Minute, "host", "enter-maintenance", from)
		if got := inside(identity); got != want || show().Host == from {
			t.Errorf("got on host %s:\n%s\nwant on the other one:\n%s", show().Host, got, want)
		}
		inside("busybox ping -c 1 -w 30 " + b.address.Addr().String())
		b.run(t, time.Minute, "host", "exit-maintenance", from)
	}
	b.run(t, time.Minute, "vm", "stop", "traveller")
	b.run(t, time.Minute, "vm", "detach-disk", "traveller", "-d", "luggage")
	b.run(t, time.Minute, "vm", "delete", "traveller")
	b.run(t, time.Minute, "disk", "delete", "luggage")
	purgeDeleted(t, b)
	for host := range 2 {
		left := b.lxc(t, host, "storage", "volume", "list", "default", "type=custom", "--format", "csv") +
			b.lxc(t, host, "image", "list", "description=temporary.*", "--format", "csv")
		if left != "" {
			t.Errorf("left on host %d: %s", host, left)
		}
	}
}
