package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testBackups restores a backup into a new cluster and in place, and lets Pleiad rebuild the new
// cluster's lost control plane. It replaces the control plane node of "demo".
func testBackups(t *testing.T, b *box) {
	saveAndBackUp(t, b)

	b.run(t, 8*time.Minute, "cluster", "create", "-n", "copy", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--add-on", "none", "--from-backup", "saved")
	checkSaved(t, b, "copy")
	if got := b.kube(t, "copy", "get", "nodes", "-o", "name"); strings.Contains(got, "demo") {
		t.Errorf("got the nodes\n%swant none of the original's", got)
	}
	b.run(t, 5*time.Minute, "cluster", "backup", "create", "copy")
	lost := b.node(t, "copy", "copy-master-0")
	b.destroy(t, lost)

	testRollback(t, b) // while Pleiad waits to be sure of the loss

	b.awaitHealthy(t, "copy", 1, lost.ID)
	checkSaved(t, b, "copy")
	b.run(t, 5*time.Minute, "cluster", "delete", "copy")
	b.kube(t, "demo", "delete", "deployment,secret", "saved")
	for _, backup := range get[[]model.ClusterBackup](t, b, "cluster", "backup", "list") {
		b.run(t, time.Minute, "cluster", "backup", "delete", backup.ID)
	}
}

// saveAndBackUp creates the backup "saved" of a secret and a deployment in "demo".
func saveAndBackUp(t *testing.T, b *box) {
	b.kube(t, "demo", "create", "secret", "generic", "saved", "--from-literal", "word=rosebud")
	b.kube(t, "demo", "create", "deployment", "saved", "--image", b.busybox(t), "--", "sh", "-c", "trap exit TERM; sleep 1d & wait")
	checkSaved(t, b, "demo")
	began := time.Now()
	backup := get[model.ClusterBackup](t, b, "cluster", "backup", "create", "demo", "--name", "saved")
	t.Logf("backup: %d KB in %.1f s", backup.Size>>10, time.Since(began).Seconds())
}

func testRollback(t *testing.T, b *box) {
	containers := func() string {
		return b.kube(t, "demo", "get", "pods", "-l", "app=saved", "-o", "jsonpath={..containerID}")
	}
	// createLater fails if the object exists.
	createLater := func() int64 {
		revision, err := strconv.ParseInt(b.kube(t, "demo", "create", "configmap", "later", "-o", "jsonpath={.metadata.resourceVersion}"), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return revision
	}
	b.kube(t, "demo", "delete", "secret", "saved")
	running, before := containers(), createLater()

	b.run(t, 8*time.Minute, "cluster", "backup", "restore", "saved")
	if after := createLater(); after < before+1e6 {
		t.Errorf("got the resource version %d, want one far beyond %d", after, before)
	}
	b.kube(t, "demo", "scale", "deployment", "saved", "--replicas", "2")
	checkSaved(t, b, "demo")
	if got := containers(); !strings.Contains(got, running) {
		t.Errorf("got the containers %s, want %s to keep running", got, running)
	}
	b.kube(t, "demo", "delete", "configmap", "later")
}

// testRecovery restores in place a cluster of one node that runs the tour's application. It leaves the backup "web".
func testRecovery(t *testing.T, b *box, cluster string) {
	b.run(t, 5*time.Minute, "cluster", "backup", "create", cluster, "--name", "web")
	b.run(t, 8*time.Minute, "cluster", "backup", "restore", "web")
	awaitStarts(t, b, cluster, 2)
}

// testInheritance deletes the cluster of testRecovery, and restores its backup and its volume into a new one.
func testInheritance(t *testing.T, b *box, cluster string) {
	volume := get[model.Disk](t, b, "disk", "show", cluster+"/default/web")
	b.run(t, 5*time.Minute, "cluster", "delete", cluster, "--keep-volumes")
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "heir", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--from-backup", "web")
	b.run(t, time.Minute, "disk", "assign", volume.ID, "--cluster", "heir")
	awaitStarts(t, b, "heir", 3)
	b.run(t, 5*time.Minute, "cluster", "delete", "heir", "--delete-volumes")
	b.run(t, time.Minute, "cluster", "backup", "delete", "web")
}

// awaitStarts waits until the tour's application answers over TLS. Its page has a line for each
// time that it started with its volume.
func awaitStarts(t *testing.T, b *box, cluster string, want int) {
	t.Helper()
	c, began := get[model.Cluster](t, b, "cluster", "show", cluster), time.Now()
	address := c.AddOn("ingress").Addresses[0]
	client := ingressClient(t, b, cluster, address)
	eventually(t, "the application has started "+model.Count(want, "time"), 8*time.Minute, func() (bool, string) {
		page, err := fetch(client, "https://"+address)
		if strings.Count(page, "started on") >= want {
			return true, ""
		}
		pods, _ := b.tryKube(t, cluster, "", "get", "pods", "-A")
		return false, fmt.Sprint(page, " ", err, "\n", pods)
	})
	t.Logf("the application in %s answered after %.1f s", cluster, time.Since(began).Seconds())
}

// checkSaved checks that a cluster can decrypt the secret, and runs the deployment.
func checkSaved(t *testing.T, b *box, cluster string) {
	t.Helper()
	if got := b.kube(t, cluster, "get", "secret", "saved", "-o", "go-template={{base64decode .data.word}}"); got != "rosebud" {
		t.Errorf("cluster %s: got the secret %q, want rosebud", cluster, got)
	}
	b.kube(t, cluster, "rollout", "status", "deployment", "saved")
}
