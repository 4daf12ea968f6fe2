package e2e

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// TestSources sends packets to clusters with allowed sources, from machines on their subnet.
func TestSources(t *testing.T) {
	b := kindBox(t)
	friend, stranger := newVisitors(t, b)

	t.Run("kubernetes", func(t *testing.T) { restrictKubernetes(t, b, friend, stranger) })
	t.Run("swarm", func(t *testing.T) { restrictSwarm(t, b, friend, stranger) })
	t.Run("postgresql", func(t *testing.T) {
		k := newKindTrial(t, b, "../../kinds/postgresql")
		k.run(t, []kindStage{{"create", k.create}, {"names", sourcesTrial{k}.followNames}, {"delete", k.delete}})
	})
}

// newVisitors returns two machines on the box's bridge, with the addresses after the subnet's range.
func newVisitors(t *testing.T, b *box) (friend, stranger machine) {
	t.Helper()
	address := netip.MustParseAddr(get[model.Subnet](t, b, "subnet", "show", "nodes").RangeEnd)
	plug := func(port string) machine {
		address = address.Next()
		return machine{Namespace: wiretest.Host.Plug(t, b.bridge, b.bridge+port, address.String()+"/24"), address: address.String()}
	}
	return plug("f"), plug("s")
}

func dial(t *testing.T, from wiretest.Namespace, target string) (conn net.Conn) {
	t.Helper()
	from.Do(t, func() error {
		conn, _ = (&net.Dialer{Timeout: time.Second}).DialContext(t.Context(), "tcp", target)
		return nil
	})
	return conn
}

func expectConnections(t *testing.T, who string, from wiretest.Namespace, want bool, targets ...string) {
	t.Helper()
	for _, target := range targets {
		wiretest.Expect(t, who+" connects to "+target, want, func() bool {
			conn := dial(t, from, target)
			return conn != nil && conn.Close() == nil
		})
	}
}

func allow(t *testing.T, b *box, cluster, sources string) {
	t.Helper()
	began := time.Now()
	b.run(t, 4*time.Minute, "cluster", "update", cluster, "--allowed-sources", sources)
	t.Logf("the sources %q were in force after %.1f s", sources, time.Since(began).Seconds())
}

// admitOnlyFriend ends with a cluster that allows friend and this machine.
func admitOnlyFriend(t *testing.T, b *box, cluster string, friend, stranger machine, targets ...string) {
	t.Helper()
	expectConnections(t, "anyone", stranger.Namespace, true, targets...)

	allow(t, b, cluster, friend.address+", "+b.address.Addr().String())
	expectConnections(t, "a stranger", stranger.Namespace, false, targets...)
	expectConnections(t, "an allowed source", friend.Namespace, true, targets...)
}

func restrictKubernetes(t *testing.T, b *box, friend, stranger machine) {
	const name = "demo"
	b.run(t, 15*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "load-balancer", "-c", "2", "-v", "small")
	b.startWeb(t)
	b.apply(t, fmt.Sprintf(balancer, "", "Cluster"))
	b.kube(t, name, "wait", "service/balancer", "--for", "jsonpath={.status.loadBalancer.ingress[0].ip}", "--timeout", "110s")

	cl, worker := get[model.Cluster](t, b, "cluster", "show", name), nodesWithRole(t, b, name, "worker")[0]
	balanced := b.kube(t, name, "get", "service/balancer", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}") + ":80"
	nodePort := b.kube(t, name, "get", "service/balancer", "-o", "jsonpath={.spec.ports[0].nodePort}")
	api, node := strings.TrimPrefix(cl.Endpoint, "https://"), worker.Networks[0].IPAddress
	admitOnlyFriend(t, b, name, friend, stranger, api, balanced, node+":"+nodePort, node+":10250")

	t.Run("a source that is removed loses its connections", func(t *testing.T) {
		open := dial(t, friend.Namespace, balanced)
		defer func() { check(t, open.Close()) }()

		allow(t, b, name, "none")
		check(t, open.SetDeadline(time.Now().Add(3*time.Second)))
		must(open.Write([]byte("GET / HTTP/1.0\r\n\r\n")))
		if n, _ := open.Read(make([]byte, 100)); n > 0 {
			t.Error("got an answer, want none")
		}
	})

	t.Run("Pleiad and the nodes still work", func(t *testing.T) {
		b.run(t, 5*time.Minute, "cluster", "backup", "create", name)
		b.run(t, 15*time.Minute, "node", "replace", worker.Name)
		b.run(t, 10*time.Minute, "node", "restart", name+"-master-0")
		awaitVerdict(t, b, name, model.HealthHealthy)

		successor := nodesWithRole(t, b, name, "worker")[1].Networks[0].IPAddress
		expectConnections(t, "anyone", friend.Namespace, false, api, balanced, successor+":"+nodePort)
		onNode(t, b, name, name+"-master-0", `busybox wget -q -Y off -T 20 -O /dev/null "http://$1"`, balanced)
	})

	allow(t, b, name, "")
	expectConnections(t, "anyone", stranger.Namespace, true, api, balanced)
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

func restrictSwarm(t *testing.T, b *box, friend, stranger machine) {
	k := newKindTrial(t, b, "../../kinds/swarm")
	k.create(t)

	worker := nodesWithRole(t, b, k.name, "worker")[0]
	onNode(t, b, k.name, worker.Name, packBusybox+" | docker import - web; docker run --detach --publish 8000:80 web busybox httpd -f")

	api := strings.TrimPrefix(get[model.Cluster](t, b, "cluster", "show", k.name).Endpoint, "tcp://")
	admitOnlyFriend(t, b, k.name, friend, stranger, api, worker.Networks[0].IPAddress+":8000")
	k.verify(t, "created")
	k.delete(t)
}

type sourcesTrial struct{ *kindTrial }

// closeAndOpen takes a few seconds.
func (k sourcesTrial) closeAndOpen(t *testing.T) {
	endpoint := k.endpointPort(t)
	allow(t, k.b, k.name, "none")
	expectConnections(t, "this machine", wiretest.Host, false, endpoint)

	allow(t, k.b, k.name, "")
	expectConnections(t, "this machine", wiretest.Host, true, endpoint)
}

func (k sourcesTrial) endpointPort(t *testing.T) string {
	t.Helper()
	_, address, _ := strings.Cut(get[model.Cluster](t, k.b, "cluster", "show", k.name).Endpoint, "://")
	return address
}

// followNames allows a cluster that then grows and is deleted.
func (k sourcesTrial) followNames(t *testing.T) {
	b, endpoint := k.b, k.endpointPort(t)
	b.refuse(t, `no cluster named "app"`, "cluster", "update", k.name, "--allowed-sources", "cluster:app")
	b.refuse(t, "write 10.0.0.0/8", "cluster", "update", k.name, "--allowed-sources", "10.1.2.3/8")

	b.run(t, 15*time.Minute, "cluster", "create", "-n", "app", "-k", string(k.kind.Type), "-i", k.images[0], "-v", k.flavor,
		"--role", "server=1", "--data-disk-size", "2", "--allowed-sources", "none")
	first := b.machine(t, nodesWithRole(t, b, "app", "server")[0])
	expectConnections(t, "this machine", wiretest.Host, false, first.address+":5432")

	allow(t, b, k.name, "cluster:app")
	expectConnections(t, "the other cluster", first.Namespace, true, endpoint)
	expectConnections(t, "this machine", wiretest.Host, false, endpoint)

	b.run(t, 15*time.Minute, "cluster", "resize", "app", "--role", "replica=1")
	later := b.machine(t, nodesWithRole(t, b, "app", "replica")[0])
	expectConnections(t, "its new node", later.Namespace, true, endpoint)

	b.run(t, 10*time.Minute, "cluster", "delete", "app", "--delete-volumes", "--skip-last-backup")
	heir := wiretest.Host.Plug(t, b.bridge, b.bridge+"h", later.address+"/24")
	eventually(t, "the address of a deleted node is refused", time.Minute, func() (bool, string) {
		rules := k.b.machine(t, k.holder(t)).Shell(t, "nft list table inet pleiad-sources")
		return !strings.Contains(rules, later.address), rules
	})
	expectConnections(t, "the next owner of an address", heir, false, endpoint)

	for _, backup := range get[[]model.ClusterBackup](t, b, "cluster", "backup", "list") {
		if backup.ClusterName == "app" {
			b.run(t, time.Minute, "cluster", "backup", "delete", backup.ID)
		}
	}
}
