package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// batchJob takes an image. Its pod runs only in the pool batch, and must not be evicted.
const batchJob = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: batch}
spec:
  selector: {matchLabels: {app: batch}}
  template:
    metadata: {labels: {app: batch}}
    spec:
      nodeSelector: {tier: batch, pleiad.local/pool: batch}
      tolerations: [{key: tier, operator: Exists}]
      terminationGracePeriodSeconds: 1
      containers:
      - {name: work, image: %q, command: [sleep, "3600"], resources: {requests: {cpu: 100m, memory: 16Mi}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: batch}
spec: {minAvailable: 1, selector: {matchLabels: {app: batch}}}
`

// testPools lets a pool grow from zero and shrink again.
func testPools(t *testing.T, b *box) {
	const cluster = "demo"
	await := func(nodes int, message string) {
		t.Helper()
		eventually(t, fmt.Sprintf("the pool has %d nodes and reports %q", nodes, message), 5*time.Minute, func() (bool, string) {
			cl := get[model.Cluster](t, b, "cluster", "show", cluster)
			got := model.ConditionOf(cl.Conditions, model.ConditionAutoscaling).Message
			return cl.State == model.ClusterReady && cl.Pool("batch").Count == nodes && strings.Contains(got, message), fmt.Sprint(cl.State, cl.Conditions)
		})
	}
	remove := b.apply(t, fmt.Sprintf(batchJob, b.busybox(t)))
	began := time.Now()
	b.run(t, 2*time.Minute, "cluster", "pool", "create", cluster, "batch", "--max", "2", "--idle-time", "1s", "--flavor", "small",
		"--label", "tier=batch", "--taint", "tier=batch:NoSchedule")
	await(1, "")
	b.kube(t, cluster, "rollout", "status", "deployment/batch")
	t.Logf("empty pool to running pod: %.1f s", time.Since(began).Seconds())
	if got := b.kube(t, cluster, "get", "node", cluster+"-batch-0", "-o", "jsonpath={.spec.taints[*].value}"); got != "batch" {
		t.Errorf("got taints %q, want batch", got)
	}
	await(1, "disruption budget default/batch protects")
	b.kube(t, cluster, "annotate", "pods", "--selector", "app=batch", "cluster-autoscaler.kubernetes.io/safe-to-evict=false")
	await(1, "is not safe to evict")

	began = time.Now()
	remove()
	await(0, "")
	t.Logf("deleted pod to empty pool: %.1f s", time.Since(began).Seconds())
	if got := b.kube(t, cluster, "get", "nodes"); strings.Contains(got, "batch") {
		t.Errorf("got\n%s\nwant no node of the pool", got)
	}
	b.run(t, 2*time.Minute, "cluster", "pool", "delete", cluster, "batch")
}
