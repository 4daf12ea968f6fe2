package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// usersMetricsServer takes an image. Its objects have names that the add-on metrics uses.
const usersMetricsServer = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: metrics-server, namespace: kube-system}
spec:
  replicas: 0
  selector: {matchLabels: {app: mine}}
  template:
    metadata: {labels: {app: mine}}
    spec: {containers: [{name: mine, image: %q}]}
---
apiVersion: v1
kind: Service
metadata: {name: metrics-server, namespace: kube-system}
spec: {selector: {app: mine}, ports: [{name: mine, port: 81}]}`

// awaitAddOn waits until the health of an add-on of the cluster "demo" has one of the reasons.
func awaitAddOn(t *testing.T, b *box, name string, reasons ...string) {
	t.Helper()
	eventually(t, name+" is "+strings.Join(reasons, " or "), 5*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", "demo")
		health := c.AddOn(name).Health
		return slices.Contains(reasons, health.Reason), health.Reason + ": " + health.Message
	})
}

// testAddOnConflict enables and disables an add-on whose names a user has taken. It ends while the
// add-on is starting again.
func testAddOnConflict(t *testing.T, b *box) {
	enable := []string{"cluster", "add-on", "enable", "demo", "metrics"}
	disable := []string{"cluster", "add-on", "disable", "demo", "metrics"}
	const refusal = "delete or rename Service kube-system/metrics-server, Deployment kube-system/metrics-server"
	b.run(t, 5*time.Minute, disable...)
	remove := b.apply(t, fmt.Sprintf(usersMetricsServer, b.busybox(t)))
	objects := func() string {
		return b.kube(t, "demo", "get", "deployments.apps,services,serviceaccounts,secrets", "-n", "kube-system",
			"--field-selector", "metadata.name=metrics-server", "-o", `jsonpath={range .items[*]}{.kind} {.metadata.uid} {.spec}{"\n"}{end}`)
	}
	before := objects()
	b.refuse(t, refusal, enable...)
	refused := objects()
	b.run(t, 5*time.Minute, disable...)
	if disabled := objects(); strings.Count(before, `"app":"mine"`) != 3 || refused != before || disabled != before {
		t.Errorf("got\n%safter the refusal and\n%safter disabling, want only the user's two objects:\n%s", refused, disabled, before)
	}
	if *quick {
		remove()
		b.run(t, time.Minute, append(enable, "--no-wait")...)
		awaitAddOn(t, b, "metrics", model.AddOnNotReady, model.AddOnAvailable)
		return
	}
	b.refuse(t, refusal, enable...)
	remove()
	awaitAddOn(t, b, "metrics", model.AddOnAvailable) // without another command
}

// testAddOnPutBack damages the add-on storage. It is fastest while an add-on is starting, when the
// leader checks every 3 seconds.
func testAddOnPutBack(t *testing.T, b *box) {
	config := b.kubeconfig(t, "demo")
	b.kube(t, "demo", "patch", "clusterrole", "pleiad:view-snapshots", "--type", "merge", "--patch", `{"rules": []}`)
	b.kube(t, "demo", "delete", "storageclass", "pleiad", "--wait=false")
	eventually(t, "the class and the role are back", 90*time.Second, func() (bool, string) {
		out, err := b.kubectl(t, config, "", "get", "storageclass/pleiad", "clusterrole/pleiad:view-snapshots",
			"-o", "jsonpath={range .items[*]}{.provisioner}{.rules}{end}")
		return err == nil && strings.Contains(out, "csi.pleiad.io") && strings.Contains(out, "volumesnapshots"), out
	})
	awaitAddOn(t, b, "storage", model.AddOnAvailable)
}
