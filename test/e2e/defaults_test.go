package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// scriptPod takes a name, an image and a shell script. It has no requests and no limits. Its toleration
// lets it start on a node that has just evicted another pod.
const scriptPod = `
apiVersion: v1
kind: Pod
metadata: {name: %s}
spec:
  restartPolicy: Never
  tolerations: [{key: node.kubernetes.io/memory-pressure, operator: Exists}]
  containers: [{name: main, image: %q, command: [sh, -c, %q]}]
`

const (
	// leak takes 1,000 MiB at once and then 4 MiB each second, so that the kubelet, which
	// measures every ten seconds, sees the pod before it reaches the kernel's limit.
	leak = `trap exit TERM; { head -c 1000m /dev/zero; while head -c 4m /dev/zero; do sleep 1; done; } | tail & wait`
	// burst can reach that limit between two measurements.
	burst = `exec tail /dev/zero`
	// tidy needs some time to end, and succeeds only if it gets that time.
	tidy = `trap 'sleep 3; exit 0' TERM; sleep 1d & wait`
)

// TestNodeDefaults checks that a node protects itself from its pods, and its pods from a shutdown.
func TestNodeDefaults(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "1")

	t.Run("a pod that takes all memory at once is stopped", func(t *testing.T) {
		testMemoryHog(t, b, "burst", burst, "OOMKilled", "Evicted")
	})
	t.Run("a pod that leaks memory is evicted", func(t *testing.T) { testMemoryHog(t, b, "leak", leak, "Evicted") })
	t.Run("a restart lets pods end", func(t *testing.T) { testGracefulShutdown(t, b) })
	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
}

func testMemoryHog(t *testing.T, b *box, name, script string, reasons ...string) {
	before := nodeHistory(t, b)
	b.apply(t, fmt.Sprintf(scriptPod, name, b.busybox(t), script))
	var got string
	eventually(t, "the pod has failed", 5*time.Minute, func() (bool, string) {
		got = b.kube(t, "demo", "get", "pod", name, "-o",
			"jsonpath={.status.phase} {.status.reason} {.status.containerStatuses[0].state.terminated.reason}")
		return strings.HasPrefix(got, "Failed"), got
	})
	if !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(got, reason) }) {
		t.Errorf("got the status %q, want one of %v", got, reasons)
	}
	if after := nodeHistory(t, b); after != before {
		t.Errorf("got\n%s\nwant the nodes and system pods as before:\n%s", after, before)
	}
}

// nodeHistory returns a text that changes when a node's readiness changes or a system pod restarts.
func nodeHistory(t *testing.T, b *box) string {
	t.Helper()
	const ready = `.status.conditions[?(@.type=="Ready")]`
	return b.kube(t, "demo", "get", "nodes", "-o", "custom-columns=NAME:.metadata.name,READY:"+ready+".status,SINCE:"+ready+".lastTransitionTime") +
		b.kube(t, "demo", "get", "pods", "--namespace", "kube-system", "-o",
			"custom-columns=NAME:.metadata.name,RESTARTS:.status.containerStatuses[*].restartCount")
}

func testGracefulShutdown(t *testing.T, b *box) {
	b.apply(t, fmt.Sprintf(scriptPod, "tidy", b.busybox(t), tidy))
	b.kube(t, "demo", "wait", "--for", "condition=Ready", "--timeout", "100s", "pod/tidy")
	node := b.kube(t, "demo", "get", "pod", "tidy", "-o", "jsonpath={.spec.nodeName}")
	host, instance := b.instanceOf(t, b.node(t, "demo", node))
	b.lxc(t, host, "restart", "--timeout", "30", instance)
	got := b.kube(t, "demo", "get", "pod", "tidy", "-o",
		`jsonpath={.status.phase}: {.status.conditions[?(@.type=="DisruptionTarget")].message}`)
	if want := "Succeeded: Pod was terminated in response to imminent node shutdown."; got != want {
		t.Errorf("got the status %q, want %q", got, want)
	}
}
