package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestMistakes makes the mistakes that would lose data, and takes each back with the command that Pleiad prints.
func TestMistakes(t *testing.T) {
	b := databaseBox(t)
	for _, kind := range []string{"postgresql", "valkey"} {
		t.Run(kind, func(t *testing.T) {
			goThrough(t, b, kind, kind, map[string]int{"server": 3, "replica": 1}, []mishap{
				{"deletion with the disks", undoDeletion("--delete-volumes")}, {"deletion", undoDeletion()},
				{"wrong restore", undoRestore}, {"purge", undoFromLastBackup},
			})
		})
	}
}

// TestUndo deletes a claim, a Kubernetes cluster, a VM and a disk, and gets their data back.
func TestUndo(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	t.Run("kubernetes", func(t *testing.T) { undoInKubernetes(t, b) })
	t.Run("vm", func(t *testing.T) { undoVM(t, b) })
}

// followAdvice runs a command, and then the last one that its output names.
func followAdvice(t *testing.T, b *box, args ...string) {
	t.Helper()
	began := time.Now()
	out := b.run(t, 15*time.Minute, append(args, "--yes", "-o", "table")...)
	advice := regexp.MustCompile(`run "pleiad ([^"]+)"`).FindAllStringSubmatch(out, -1)
	if advice == nil {
		t.Fatalf("got %s, want a command that undoes it", out)
	}

	undoing := time.Now()
	b.run(t, 15*time.Minute, strings.Fields(advice[len(advice)-1][1])...)
	t.Logf("%s took %.0f s, and undoing it %.0f s", args, undoing.Sub(began).Seconds(), time.Since(undoing).Seconds())
}

func undoRestore(t *testing.T, d database) {
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name, "--name", d.name+"-old")
	d.client.write(t, "after-the-backup")
	followAdvice(t, d.b, "cluster", "backup", "restore", d.name+"-old")
}

// undoDeletion expects an application to go on with its old address, certificates and password.
func undoDeletion(flags ...string) func(*testing.T, database) {
	return func(t *testing.T, d database) {
		login, try := d.login(t, fmt.Sprint("shop", len(flags)), "writer"), "sql -c 'SELECT 40 + 2'"
		if d.name == "valkey" {
			try = "cli echo 42"
		}
		d.switchOver(t) // so that the first node is not the primary

		d.underWrites(t, func() {
			followAdvice(t, d.b, append([]string{"cluster", "delete", d.name}, flags...)...)
			d.repeat(t, "42", login+try)
		})
	}
}

func undoFromLastBackup(t *testing.T, d database) {
	d.client.write(t, "before-the-deletion")
	d.b.run(t, 15*time.Minute, "cluster", "delete", d.name, "--delete-volumes")
	d.b.run(t, 5*time.Minute, "deleted", "purge", d.name, "--yes")

	backups := get[[]model.ClusterBackup](t, d.b, "cluster", "backup", "list", d.name)
	d.b.run(t, 15*time.Minute, "cluster", "create", "--name", d.name, "--from-backup", backups[len(backups)-1].Name)
}

func undoInKubernetes(t *testing.T, b *box) {
	b.run(t, 15*time.Minute, "cluster", "create", "-n", "shop", "-k", "KUBERNETES", "-c", "1", "-v", "small", "--add-on", "storage")
	config, image := b.kubeconfig(t, "shop"), b.busybox(t)
	kube := func(stdin string, args ...string) (out string) {
		t.Helper()
		eventually(t, strings.Join(args, " "), 8*time.Minute, func() (bool, string) {
			var err error
			out, err = b.kubectl(t, config, stdin, args...)
			return err == nil, out
		})
		return strings.TrimSpace(out)
	}
	visits := 0
	visit := func() { // a new pod finds what all earlier ones have written
		t.Helper()
		worker := kube("", "get", "nodes", "-l", "!node-role.kubernetes.io/control-plane", "-o", "jsonpath={.items[0].metadata.name}")
		kube(fmt.Sprintf(storagePod, "data", worker, image), "replace", "--force", "-f", "-")

		visits++
		if got := kube("", "exec", "data", "--", "sh", "-c", "echo >>/data/visits && sync && wc -l </data/visits"); got != fmt.Sprint(visits) {
			t.Errorf("got %s visits in the volume, want %d", got, visits)
		}
	}

	kube(fmt.Sprintf(storageClaim, "data", "1Gi", "null"), "apply", "-f", "-")
	visit()

	b.run(t, 5*time.Minute, "cluster", "backup", "create", "shop", "--name", "with-claim")
	kube("", "delete", "pods,pvc", "-l", "test=storage")
	eventually(t, "the volume is kept", 5*time.Minute, func() (bool, string) {
		list := b.run(t, time.Minute, "deleted", "list", "-o", "table")
		return strings.Contains(list, "shop/default/data"), list
	})
	b.run(t, 15*time.Minute, "cluster", "backup", "restore", "with-claim", "--yes")
	visit()

	followAdvice(t, b, "cluster", "delete", "shop", "--delete-volumes")
	config = b.kubeconfig(t, "shop")
	visit()

	b.run(t, 10*time.Minute, "cluster", "delete", "shop", "--delete-volumes", "--skip-last-backup")
}

// undoVM keeps a VM and a disk through the sweeps of their host, and then purges them.
func undoVM(t *testing.T, b *box) {
	image := get[[]model.Image](t, b, "image", "list")[0]
	b.run(t, 3*time.Minute, "vm", "create", "-n", "build", "-f", "tiny", "-i", image.ID, "-d", "root cluster-vm-disk boot=true, scratch cluster-vm-disk 1")
	vm := get[model.VM](t, b, "vm", "show", "build")
	b.run(t, time.Minute, "disk", "create", "-n", "cache", "-f", "default-disk", "-c", "1", "-a", "vm:"+vm.ID)
	host, instance := b.instanceOf(t, vm)

	run := func(script string) string {
		t.Helper()
		b.run(t, time.Minute, "vm", "start", "build")
		b.run(t, time.Minute, "vm", "attach-disk", "build", "-d", "cache", "--path", "/cache")
		out := b.lxc(t, host, "exec", instance, "--", "sh", "-c", script)
		b.run(t, time.Minute, "vm", "detach-disk", "build", "-d", "cache")
		b.run(t, time.Minute, "vm", "stop", "build")
		return out
	}

	run("echo kept | tee /root/file /mnt/scratch/file /cache/file")
	followAdvice(t, b, "vm", "delete", "build")
	followAdvice(t, b, "disk", "delete", "cache")
	if got := run("cat /root/file /mnt/scratch/file /cache/file"); strings.Count(got, "kept") != 3 {
		t.Errorf("got %q, want the files of all three disks", got)
	}

	b.run(t, time.Minute, "vm", "delete", "build")
	b.run(t, time.Minute, "deleted", "purge", "build", "--yes")
	if left := b.lxc(t, host, "list", "--format", "csv", "--columns", "n"); strings.Contains(left, instance) {
		t.Errorf("got the instances %s after the purge, want none of the VM", left)
	}
}

// purgeDeleted lets a test check that nothing is left on the hosts.
func purgeDeleted(t *testing.T, b *box) {
	t.Helper()
	for _, kept := range get[[]model.Deleted](t, b, "deleted", "list") {
		if kept.Object != "cluster" || kept.SizeGB > 0 {
			b.run(t, 2*time.Minute, "deleted", "purge", kept.ID, "--yes")
		}
	}
}
