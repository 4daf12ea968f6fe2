package e2e

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// routeSecondSubnet makes this machine the router between the box's subnet and the other half of its /23.
func routeSecondSubnet(t *testing.T, b *box) (gateway netip.Prefix) {
	t.Helper()
	other := b.address.Addr().As4()
	other[2] ^= 1
	gateway = netip.PrefixFrom(netip.AddrFrom4(other), 24)
	// Packets that are not tracked escape LXD's masquerading.
	wiretest.Host.Shell(t, `ip address add "$2" dev "$1"
nft add table ip "$1-routed"
for hook in prerouting output; do
  nft add chain ip "$1-routed" "early-$hook" "{ type filter hook $hook priority raw; }"
  nft add rule ip "$1-routed" "early-$hook" ip saddr "$3" ip daddr "$4" notrack
  nft add rule ip "$1-routed" "early-$hook" ip saddr "$4" ip daddr "$3" notrack
done`, b.bridge, gateway.String(), gateway.Masked().String(), b.address.Masked().String())
	t.Cleanup(func() {
		wiretest.Host.Shell(t, `ip address del "$2" dev "$1"; nft delete table ip "$1-routed"`, b.bridge, gateway.String())
	})
	return gateway
}

// testPoolSubnet gives a converged cluster a pool behind a router. Its node must serve pods, and must
// never announce the address of a load balancer.
func testPoolSubnet(t *testing.T, b *box) {
	gateway := routeSecondSubnet(t, b)
	b.run(t, time.Minute, "subnet", "create", "-n", "annex", "-p", b.bridge, "--cidr", gateway.Masked().String(), "--gateway", gateway.Addr().String())
	b.run(t, 5*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--add-on", "load-balancer")
	b.run(t, 5*time.Minute, "cluster", "pool", "create", "demo", "far", "--subnet", "annex")
	far := b.node(t, "demo", "demo-far-0").Networks[0].IPAddress
	if listed := b.run(t, time.Minute, "cluster", "pool", "list", "demo", "-o", "table"); !gateway.Contains(netip.MustParseAddr(far)) || !strings.Contains(listed, "annex") {
		t.Fatalf("got the address %s and the pools\n%s\nwant the pool in the subnet annex", far, listed)
	}

	b.startWeb(t)
	b.apply(t, fmt.Sprintf(balancer, "", "Cluster"))
	b.kube(t, "demo", "wait", "service/balancer", "--for", "jsonpath={.status.loadBalancer.ingress}", "--timeout=110s")
	address := b.kube(t, "demo", "get", "service/balancer", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}")
	answered := map[string]bool{}
	eventually(t, "the pods in both subnets answer", 2*time.Minute, func() (bool, string) {
		answered[awaitAnswer(t, address)] = true
		return len(answered) == 2, fmt.Sprint(answered)
	})
	if got := b.kube(t, "demo", "get", "nodes", "-o", "name", "--selector", "node.kubernetes.io/exclude-from-external-load-balancers=no-floating-address"); strings.TrimSpace(got) != "node/demo-far-0" {
		t.Errorf("got the excluded nodes %q, want demo-far-0", got)
	}
	// With this policy, the only node with a pod would announce the address, if it were allowed to.
	b.kube(t, "demo", "patch", "deployment/web", "--patch", `{"spec": {"replicas": 1, "template": {"spec": {"nodeSelector": {"pleiad.local/pool": "far"}}}}}`)
	b.kube(t, "demo", "rollout", "status", "deployment/web", "--timeout=110s")
	b.apply(t, fmt.Sprintf(balancer, "", "Local"))
	eventually(t, "no node announces the address", 2*time.Minute, func() (bool, string) {
		announcers := b.kube(t, "demo", "get", "servicel2statuses", "--all-namespaces", "-o", "jsonpath={.items[*].status.node}")
		return announcers == "", announcers
	})
	b.awaitHealthy(t, "demo", 2)

	b.refuse(t, "1 cluster", "subnet", "delete", "annex")
	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
	b.run(t, time.Minute, "subnet", "delete", "annex")
}
