package e2e

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testVMs runs a service with its data on a persistent disk: first on one VM, then on a VM on
// the other host.
func testVMs(t *testing.T, b *box) {
	b.run(t, time.Minute, "flavor", "create", "-n", "ssd", "-k", "persistent-disk", "-c", "persistent-disk.cost 1 COUNT")
	hosts := get[[]model.Host](t, b, "host", "list")
	t.Run("trial node", func(t *testing.T) { testTrial(t, b, hosts[0].Name) })
	image := get[[]model.Image](t, b, "image", "list")[0]
	near := func(h model.Host) string { return "host:" + h.Name }
	b.run(t, time.Minute, "disk", "create", "-n", "data", "-f", "ssd", "-c", "1", "-a", near(hosts[0]))
	disk := get[model.Disk](t, b, "disk", "show", "data")
	create := func(name, affinity string) model.VM {
		b.run(t, 3*time.Minute, "vm", "create", "-n", name, "-f", "tiny", "-i", image.ID, "-a", affinity, "-e", "GREETING:hello",
			"-d", "root cluster-vm-disk boot=true, scratch cluster-vm-disk 1")
		b.run(t, time.Minute, "vm", "start", name)
		return get[model.VM](t, b, "vm", "show", name)
	}
	runIn := func(v model.VM, script string) string {
		t.Helper()
		host, name := b.instanceOf(t, v)
		return b.lxc(t, host, "exec", name, "--", "sh", "-c", script)
	}
	const serve = "busybox httpd -h /srv/data"
	fetch := func(v model.VM) (string, error) {
		client := &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
		resp, err := client.Get("http://" + v.Networks[0].IPAddress + "/")
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		return strings.TrimSpace(string(body)), err
	}
	awaitService := func(v model.VM) {
		t.Helper()
		eventually(t, "the service answers", 30*time.Second, func() (bool, string) {
			got, err := fetch(v)
			return err == nil && got == "persistent data", fmt.Sprint(got, err)
		})
	}

	first := create("first", "disk:"+disk.ID)
	if first.HostID != hosts[0].ID {
		t.Errorf("the VM is on host %s, its disk on %s", first.HostID, hosts[0].ID)
	}
	if out := runIn(first, "echo $GREETING; stat -c %d / /mnt/scratch | sort -u | wc -l"); strings.Fields(out)[0] != "hello" || strings.Fields(out)[1] != "2" {
		t.Errorf("got %q, want the greeting and 2 file systems", out)
	}
	b.run(t, time.Minute, "vm", "attach-disk", "first", "-d", "data", "--path", "/srv/data")
	runIn(first, "echo persistent data >/srv/data/index.html && "+serve)
	awaitService(first)
	b.run(t, time.Minute, "vm", "suspend", "first")
	if got, err := fetch(first); err == nil {
		t.Errorf("got %q from a suspended VM, want no answer", got)
	}
	b.run(t, time.Minute, "vm", "resume", "first")
	awaitService(first)
	b.refuse(t, "PersistentDiskAttached", "vm", "delete", "first")
	runIn(first, "pkill busybox")
	b.run(t, time.Minute, "vm", "detach-disk", "first", "-d", "data")
	b.refuse(t, "InvalidVmState", "vm", "delete", "first")
	b.run(t, time.Minute, "vm", "stop", "first")
	b.run(t, time.Minute, "vm", "delete", "first")

	second := create("second", near(hosts[1]))
	b.run(t, 2*time.Minute, "vm", "attach-disk", "second", "-d", "data", "--path", "/srv/data")
	if d := get[model.Disk](t, b, "disk", "show", "data"); d.HostID != hosts[1].ID || d.State != model.DiskAttached {
		t.Errorf("the disk is %s on host %s, want ATTACHED on %s", d.State, d.HostID, hosts[1].ID)
	}
	runIn(second, serve)
	awaitService(second)
	b.run(t, 2*time.Minute, "vm", "restart", "second")
	runIn(second, serve)
	awaitService(second)

	host, name := b.instanceOf(t, second)
	b.lxc(t, host, "stop", "--force", name) // like a power failure of its host
	eventually(t, "the VM is started again", 90*time.Second, func() (bool, string) {
		out := b.lxc(t, host, "list", "--format", "csv", "-c", "s4", name)
		return strings.HasPrefix(out, "RUNNING,"+second.Networks[0].IPAddress), out
	})
	runIn(second, serve)
	awaitService(second)

	b.run(t, time.Minute, "vm", "stop", "second")
	b.run(t, time.Minute, "vm", "detach-disk", "second", "-d", "data")
	b.run(t, time.Minute, "vm", "delete", "second")
	b.run(t, time.Minute, "disk", "delete", "data")
	purgeDeleted(t, b)
	for i := range hosts {
		if out := b.lxc(t, i, "storage", "volume", "list", "default", "type=custom", "--format", "csv"); out != "" {
			t.Errorf("volumes left on host %d: %s", i, out)
		}
	}
}
