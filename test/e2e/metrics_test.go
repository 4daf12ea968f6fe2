package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// busy uses five times the CPU that it requests.
const busy = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: busy}
spec:
  selector: {matchLabels: {app: busy}}
  template:
    metadata: {labels: {app: busy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: busy
        image: %s
        command: [sh, -c, "while true; do true; done"]
        resources: {requests: {cpu: 10m}, limits: {cpu: 50m}}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: busy}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: busy}
  maxReplicas: 2
  targetCPUUtilizationPercentage: 20`

func testMetrics(t *testing.T, b *box) {
	b.enable(t, "metrics")
	defer b.apply(t, fmt.Sprintf(busy, b.busybox(t)))()
	config := b.kubeconfig(t, "demo")
	eventually(t, "kubectl top shows all nodes", 3*time.Minute, func() (bool, string) {
		out, err := b.kubectl(t, config, "", "top", "nodes")
		return err == nil && strings.Count(out, "Mi") == 3, out
	})
	eventually(t, "the autoscaler adds a pod", 5*time.Minute, func() (bool, string) {
		out, err := b.kubectl(t, config, "", "get", "hpa/busy", "-o", "jsonpath={.status}")
		return err == nil && strings.Contains(out, `"desiredReplicas":2`), out
	})
	t.Logf("CPU and memory of the add-ons' pods:\n%s", b.kube(t, "demo", "top", "pods", "-A", "--selector", "tier!=control-plane,app!=busy"))
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", "demo") {
		status := b.machine(t, v).exec(t, `grep -E '^(VmRSS|RssAnon):' /proc/$(systemctl show --value -p MainPID pleiad-agent)/status`)
		t.Logf("memory of the agent on %s: %s", v.Name, strings.Join(strings.Fields(status), " "))
	}
}
