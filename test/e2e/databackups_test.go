package e2e

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

// shopManifests has a Secret, a Service, and a StatefulSet whose pod notes the commands of each backup in its volume.
const shopManifests = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: Secret, metadata: {name: till, namespace: shop}, stringData: {pin: "4711"}}
---
{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop}, spec: {type: NodePort, selector: {app: db}, ports: [{port: 80}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: %s}}}}]
  template:
    metadata:
      labels: {app: db}
      annotations: {backup.pleiad.io/before: "touch /data/frozen; sync", backup.pleiad.io/after: '["rm", "/data/frozen"]'}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: db
          image: %s
          command: [sleep, "1000000"]
          env: [{name: PIN, valueFrom: {secretKeyRef: {name: till, key: pin}}}]
          volumeMounts: [{name: data, mountPath: /data}]
`

const (
	// fillScript writes files with other owners and modes, and a link. sumScript covers all of that.
	fillScript = `mkdir -p "$0/sub" && cd "$0" && head -c 20000000 /dev/urandom >big && date >sub/small && ln -sf big link &&
		chown 1234:5678 . sub/small && chmod 2770 . && sync`
	sumScript = `cd "$0" && stat -c '%n %u %g %a' . big link sub/small && sha256sum big sub/small`
)

// shop is a Kubernetes cluster with shopManifests, whose backups go to a bucket.
type shop struct {
	*box
	s3 *s3test.Server
}

func newShop(t *testing.T, b *box, workers, size string) shop {
	t.Helper()
	s, secret := shop{b, s3test.Start(t)}, filepath.Join(t.TempDir(), "secret")
	check(t, os.WriteFile(secret, []byte(s.s3.Spec.SecretKey), 0o600))
	b.run(t, time.Minute, "backup-storage", "set", s.s3.Spec.URL, "--access-key", s.s3.Spec.AccessKey, "--secret-key-file", secret)

	b.run(t, 15*time.Minute, "cluster", "create", "-n", "shop", "-k", "KUBERNETES", "-c", workers, "-v", "small", "--add-on", "storage")
	b.run(t, time.Minute, "cluster", "backup", "schedule", "shop", "--off")
	s.persist(t, "shop", fmt.Sprintf(shopManifests, size, b.busybox(t)), "apply", "-f", "-")
	return s
}

// persist repeats kubectl until it succeeds.
func (s shop) persist(t *testing.T, cluster, stdin string, args ...string) (out string) {
	t.Helper()
	config := s.kubeconfig(t, cluster)
	eventually(t, strings.Join(args, " "), 12*time.Minute, func() (bool, string) {
		var err error
		out, err = s.kubectl(t, config, stdin, args...)
		return err == nil, out
	})
	return strings.TrimSpace(out)
}

func (s shop) sh(t *testing.T, cluster, namespace, script string) string {
	t.Helper()
	return s.persist(t, cluster, "", "exec", "-n", namespace, "db-0", "--", "sh", "-c", script, "/data")
}

func (s shop) expectSums(t *testing.T, cluster, namespace, want string) {
	t.Helper()
	if got := s.sh(t, cluster, namespace, sumScript); got != want {
		t.Errorf("got the files\n%s\nin %s/%s, want\n%s", got, cluster, namespace, want)
	}
}

// expectNoScratch checks that no job has left a disk behind.
func (s shop) expectNoScratch(t *testing.T) {
	t.Helper()
	if list := s.run(t, time.Minute, "disk", "list", "-o", "table"); strings.Contains(list, "scratch-") {
		t.Errorf("got the disks\n%s\nwant no scratch disk", list)
	}
}

// byHand runs restic on a backup's repository in the bucket, as the manual says.
func (s shop) byHand(t *testing.T, b model.DataBackup, args ...string) string {
	t.Helper()
	const script = `export RESTIC_PASSWORD=$(printf %s "$ID" | openssl dgst -sha256 -hmac "$KEY" -r | cut -c1-64)
		exec restic --no-cache --repo "s3:$URL/data/$ID" "$@"`

	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "ID=" + b.RepositoryID, "URL=" + s.s3.Spec.URL,
		"KEY=" + strings.TrimSpace(s.run(t, time.Minute, "backup-storage", "key")),
		"AWS_ACCESS_KEY_ID=" + s.s3.Spec.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.s3.Spec.SecretKey}

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("restic %s: %v\n%s", args, err, out)
	}
	return string(out)
}

func TestVolumeBackups(t *testing.T) {
	skipIfQuick(t)
	s := newShop(t, newBox(t), "1", "1Gi")

	s.sh(t, "shop", "shop", fillScript)
	monday := s.sh(t, "shop", "shop", sumScript)
	t.Log(s.run(t, 5*time.Minute, "cluster", "backup", "create", "shop", "--name", "monday", "-o", "table"))
	t.Log(s.run(t, time.Minute, "cluster", "backup", "show", "monday", "-o", "table"))

	for _, step := range []struct {
		name string
		run  func(*testing.T, shop, string)
	}{
		{"hooks and restic by hand", readByHand}, {"one volume", restoreVolume}, {"namespace", restoreNamespace},
		{"killed server", killDuringBackups}, {"whole cluster", restoreWholeCluster},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, s, monday) }) {
			return
		}
		s.expectNoScratch(t)
	}
}

func readByHand(t *testing.T, s shop, sums string) {
	b := get[model.DataBackup](t, s.box, "disk", "backup", "show", "monday")
	if len(b.Parts) != 1 || b.Parts[0].Consistency != model.ConsistencyApplication || len(b.Warnings) > 0 {
		t.Fatalf("got %+v, want one volume that its pod has prepared", b)
	}

	dir := t.TempDir()
	s.byHand(t, b, "--no-lock", "restore", "latest", "--tag", "shop/data-db-0", "--target", dir)
	if _, err := os.Stat(filepath.Join(dir, "volume/frozen")); err != nil {
		t.Errorf("got %v, want the file of the command before the backup", err)
	}
	if sum := fmt.Sprintf("%x", sha256.Sum256(must(os.ReadFile(filepath.Join(dir, "volume/big"))))); !strings.Contains(sums, sum) {
		t.Errorf("got a file with the sum %s, want one of\n%s", sum, sums)
	}

	if got := s.sh(t, "shop", "shop", "ls /data"); strings.Contains(got, "frozen") {
		t.Errorf("got the files %s, want the command after the backup to have removed one", got)
	}
}

func restoreVolume(t *testing.T, s shop, monday string) {
	s.sh(t, "shop", "shop", fillScript)
	tuesday := s.sh(t, "shop", "shop", sumScript)

	followAdvice(t, s.box, "cluster", "backup", "restore", "monday", "--volume", "shop/data-db-0")
	s.expectSums(t, "shop", "shop", tuesday)

	s.run(t, 10*time.Minute, "disk", "backup", "restore", "monday", "--skip-last-backup", "--yes")
	s.expectSums(t, "shop", "shop", monday)

	s.run(t, 5*time.Minute, "disk", "backup", "restore", "monday", "--name", "attic/old")
	s.persist(t, "shop", "", "wait", "-n", "attic", "pvc/old", "--for=jsonpath={.status.phase}=Bound")
	s.refuse(t, "already has a claim attic/old", "disk", "backup", "restore", "monday", "--name", "attic/old")

	s.run(t, 5*time.Minute, "disk", "backup", "create", "shop/attic/old", "--name", "unused")
	if b := get[model.DataBackup](t, s.box, "disk", "backup", "show", "unused"); b.AddedSize > b.Size/10 {
		t.Errorf("got %d new bytes for a copy of %d, want hardly any", b.AddedSize, b.Size)
	}

	s.persist(t, "shop", "", "delete", "namespace", "attic")
	eventually(t, "the restored disk goes with its claim", 3*time.Minute, func() (bool, string) {
		list := s.run(t, time.Minute, "disk", "list", "-o", "table")
		return !strings.Contains(list, "attic/old"), list
	})
}

func restoreNamespace(t *testing.T, s shop, monday string) {
	s.refuse(t, "no namespace shed", "cluster", "backup", "restore", "monday", "--namespace", "shed", "--yes")

	s.run(t, 10*time.Minute, "cluster", "backup", "restore", "monday", "--namespace", "shop", "--name", "trial")
	s.expectSums(t, "shop", "trial", monday)

	s.persist(t, "shop", "", "delete", "namespace", "shop", "trial")
	eventually(t, "the volumes are deleted", 3*time.Minute, func() (bool, string) {
		return len(get[[]model.Disk](t, s.box, "disk", "list")) == 0, ""
	})
	purgeDeleted(t, s.box)

	for range 2 { // the second time, everything exists
		_, stderr, err := s.try(t, 10*time.Minute, "cluster", "backup", "restore", "monday", "--namespace", "shop", "--yes")
		if err != nil || strings.Contains(stderr, "Warning") {
			t.Fatalf("got %v, want a restore without warnings:\n%s", err, stderr)
		}
		s.expectSums(t, "shop", "shop", monday)
	}

	if got := s.sh(t, "shop", "shop", "echo $PIN"); got != "4711" {
		t.Errorf("got the secret %q, want 4711", got)
	}
}

// killDuringBackups kills the server while a job has a scratch disk.
func killDuringBackups(t *testing.T, s shop, _ string) {
	interrupt := func(args ...string) {
		t.Helper()
		task := get[model.Task](t, s.box, append(args, "--no-wait", "--yes")...)
		eventually(t, "the job has a scratch disk", 2*time.Minute, func() (bool, string) {
			return strings.Contains(s.run(t, time.Minute, "disk", "list"), "scratch-"), ""
		})

		restartServer(t, s.box)
		s.run(t, 10*time.Minute, "task", "monitor", task.ID)
	}

	s.sh(t, "shop", "shop", fillScript)
	saved := s.sh(t, "shop", "shop", sumScript)
	interrupt("disk", "backup", "create", "shop/shop/data-db-0", "--name", "killed")

	s.sh(t, "shop", "shop", "test ! -e /data/frozen && "+fillScript)
	interrupt("disk", "backup", "restore", "killed")
	s.expectSums(t, "shop", "shop", saved)
}

func restoreWholeCluster(t *testing.T, s shop, monday string) {
	s.sh(t, "shop", "shop", fillScript)
	s.run(t, 15*time.Minute, "cluster", "backup", "restore", "monday", "--replace-volumes", "--yes")
	s.expectSums(t, "shop", "shop", monday)

	s.sh(t, "shop", "shop", fillScript)
	last := s.sh(t, "shop", "shop", sumScript)
	s.run(t, 15*time.Minute, "cluster", "delete", "shop", "--delete-volumes")
	purgeDeleted(t, s.box)

	backups := get[[]model.ClusterBackup](t, s.box, "cluster", "backup", "list", "shop")
	s.run(t, 15*time.Minute, "cluster", "create", "--name", "next", "-v", "small", "--from-backup", backups[len(backups)-1].Name)
	s.expectSums(t, "next", "shop", last)

	s.run(t, 10*time.Minute, "cluster", "backup", "restore", "monday", "--namespace", "shop", "--cluster", "next", "--yes")
	s.expectSums(t, "next", "shop", monday)
}

// TestLostHost follows docs/operate/disaster-recovery.md.
func TestLostHost(t *testing.T) {
	skipIfQuick(t)
	s := newShop(t, newBox(t), "2", "1Gi")
	worker := s.moveShopFromControlPlane(t)
	doomed, _ := s.instanceOf(t, worker)

	image := get[[]model.Image](t, s.box, "image", "list")[0]
	s.run(t, 3*time.Minute, "vm", "create", "-n", "build", "-f", "tiny", "-i", image.ID, "-a", "host:"+worker.HostID,
		"-d", "root cluster-vm-disk boot=true, scratch cluster-vm-disk 1")
	s.run(t, time.Minute, "disk", "create", "-n", "cache", "-f", "default-disk", "-c", "1", "-a", "host:"+worker.HostID)
	s.run(t, time.Minute, "vm", "attach-disk", "build", "-d", "cache", "--path", "/cache")
	s.run(t, time.Minute, "vm", "start", "build")

	inVM := func(name, script string) (out string) {
		t.Helper()
		host, instance := s.instanceOf(t, get[model.VM](t, s.box, "vm", "show", name))
		for _, dir := range []string{"/root/work", "/mnt/scratch", "/cache"} {
			out += s.lxc(t, host, "exec", instance, "--", "sh", "-c", script, dir)
		}
		return out
	}

	inVM("build", fillScript)
	s.sh(t, "shop", "shop", fillScript)
	ofVM, ofShop, before := inVM("build", sumScript), s.sh(t, "shop", "shop", sumScript), get[model.VM](t, s.box, "vm", "show", "build")

	s.run(t, 5*time.Minute, "cluster", "backup", "create", "shop", "--name", "monday")
	s.run(t, 10*time.Minute, "vm", "backup", "create", "build", "--name", "first")
	s.run(t, 10*time.Minute, "vm", "backup", "create", "build", "--name", "second")
	t.Log(s.run(t, time.Minute, "vm", "backup", "show", "second", "-o", "table"))
	if b := get[model.DataBackup](t, s.box, "vm", "backup", "show", "second"); b.AddedSize > b.Size*3/100 {
		t.Errorf("got %d new bytes of %d, want an incremental backup", b.AddedSize, b.Size)
	}

	inVM("build", fillScript)
	s.run(t, 10*time.Minute, "vm", "backup", "restore", "first", "--yes")
	if got := inVM("build", sumScript); got != ofVM {
		t.Errorf("got the files\n%s\nafter a restore in place, want\n%s", got, ofVM)
	}

	s.destroyHost(t, doomed, worker.HostID)
	s.run(t, 10*time.Minute, "vm", "backup", "restore", "second", "--yes")
	s.run(t, 20*time.Minute, "node", "replace", worker.Name, "--yes")
	s.run(t, 15*time.Minute, "cluster", "backup", "restore", "monday", "--volume", "shop/data-db-0", "--yes")
	s.run(t, 5*time.Minute, "host", "delete", worker.HostID, "--yes")

	s.expectSums(t, "shop", "shop", ofShop)
	after := get[model.VM](t, s.box, "vm", "show", "build")
	if after.ID != before.ID || after.Networks[0].IPAddress != before.Networks[0].IPAddress {
		t.Errorf("got %+v, want the id and the address of %+v", after, before)
	}

	for _, dir := range []string{"/root/work", "/mnt/scratch", "/cache"} {
		if got := s.lxc(t, 1-doomed, "exec", "pleiad-"+after.Instance(), "--", "sh", "-c", sumScript, dir); !strings.Contains(ofVM, got) {
			t.Errorf("got the files\n%s\nin %s on the other host, want some of\n%s", got, dir, ofVM)
		}
	}
}

// moveShopFromControlPlane returns the worker that then has the pod, on the host without the control plane.
func (s shop) moveShopFromControlPlane(t *testing.T) (worker model.VM) {
	t.Helper()
	nodes := get[[]model.VM](t, s.box, "cluster", "list-vms", "shop")
	master := nodes[slices.IndexFunc(nodes, func(v model.VM) bool { return v.Pool == "" })]
	worker = nodes[slices.IndexFunc(nodes, func(v model.VM) bool { return v.HostID != master.HostID })]

	others := "!node-role.kubernetes.io/control-plane,kubernetes.io/hostname!=" + worker.Name
	s.persist(t, "shop", "", "cordon", "-l", others)
	s.persist(t, "shop", "", "delete", "pod", "-n", "shop", "db-0")
	s.sh(t, "shop", "shop", "true")
	s.persist(t, "shop", "", "uncordon", "-l", others)
	return worker
}

// destroyHost deletes the instances and the disks of a host behind Pleiad's back, and ends its daemon.
func (s shop) destroyHost(t *testing.T, host int, id string) {
	t.Helper()
	s.lxc(t, host, append([]string{"delete", "--force"}, strings.Fields(s.instances(t, host))...)...)
	for line := range strings.Lines(s.lxc(t, host, "storage", "volume", "list", "default", "--format", "csv", "--columns", "tn")) {
		if name, isDisk := strings.CutPrefix(strings.TrimSpace(line), "custom,"); isDisk {
			s.lxc(t, host, "storage", "volume", "delete", "default", name)
		}
	}

	shutdown := exec.CommandContext(t.Context(), "lxd", "shutdown", "--force")
	shutdown.Env = append(os.Environ(), "LXD_DIR="+s.hostDir(host))
	check(t, shutdown.Run())

	eventually(t, "Pleiad misses the host", 5*time.Minute, func() (bool, string) {
		h := get[model.Host](t, s.box, "host", "show", id)
		return !h.Answers(), ""
	})
}
