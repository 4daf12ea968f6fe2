package e2e

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// createOwnSubnet gives the project a network of its own, which becomes its default. The second host
// runs on the same machine, so it sees the bridge without a tunnel.
func createOwnSubnet(t *testing.T, b *box) (network string) {
	cidr := b.ip(1, 0) + "/24"
	b.run(t, 2*time.Minute, "subnet", "create", "-n", "own", "--project", "web", "--host", "host-0", "--cidr", cidr)
	network = get[model.Subnet](t, b, "subnet", "show", "own").PortGroups.Names[0]
	eventually(t, "both hosts have the network", 3*time.Minute, func() (bool, string) {
		got := get[model.Host](t, b, "host", "show", "host-1").Facts.Networks
		return slices.Contains(got, network), fmt.Sprint(got)
	})
	return network
}

func deleteOwnSubnet(t *testing.T, b *box, network string) {
	b.run(t, time.Minute, "subnet", "delete", "own")
	eventually(t, "the host deletes the network", 3*time.Minute, func() (bool, string) {
		got := b.lxc(t, 0, "network", "acl", "list") + b.lxc(t, 0, "network", "list")
		return !strings.Contains(got, network), got
	})
}

// machine is a running VM, seen by its root user.
type machine struct {
	wiretest.Namespace
	address string
	pid     int
	exec    func(t *testing.T, script string) string
}

func (b *box) machine(t *testing.T, v model.VM) machine {
	t.Helper()
	host, name := b.instanceOf(t, v)
	var state struct{ PID int }
	if err := json.Unmarshal([]byte(b.lxc(t, host, "query", "/1.0/instances/"+name+"/state")), &state); err != nil {
		t.Fatal(err)
	}
	return machine{wiretest.Of(state.PID), v.Networks[0].IPAddress, state.PID, func(t *testing.T, script string) string {
		t.Helper()
		return b.lxc(t, host, "exec", name, "--", "sh", "-ec", script)
	}}
}

func hasAddress(t *testing.T, n wiretest.Namespace, address string) bool {
	t.Helper()
	return n.Shell(t, `ip -o address show to "$1"`, address) != ""
}

// webPod is a pod of the deployment "web".
type webPod struct {
	wiretest.Namespace
	name, address string
	node          machine
}

func webPods(t *testing.T, b *box) (pods []webPod) {
	t.Helper()
	for line := range strings.Lines(b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o",
		`jsonpath={range .items[*]}{.metadata.name} {.status.podIP} {.spec.nodeName}{"\n"}{end}`)) {
		f := strings.Fields(line)
		node := b.machine(t, b.node(t, "demo", f[2]))
		spaces, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root/run/netns/*", node.pid))
		i := slices.IndexFunc(spaces, func(path string) bool { return hasAddress(t, wiretest.Namespace(path), f[1]) })
		if i < 0 {
			t.Fatalf("none of %v has the address of pod %s", spaces, f[0])
		}
		pods = append(pods, webPod{wiretest.Namespace(spaces[i]), f[0], f[1], node})
	}
	if len(pods) != 2 {
		t.Fatalf("got %d pods, want 2", len(pods))
	}
	return pods
}

// testWalls attacks the cluster "demo" while it runs the deployment "web". The attacker is on the
// cluster's own subnet and has no filter, so it can do at least what a worker of another cluster can.
func testWalls(t *testing.T, b *box) {
	own, shared := get[model.Subnet](t, b, "subnet", "show", "own"), get[model.Subnet](t, b, "subnet", "show", "nodes")
	attacker := machine{Namespace: wiretest.Host.Plug(t, own.PortGroups.Names[0], b.bridge+"a", own.RangeEnd+"/24"), address: own.RangeEnd}
	endpoint := get[model.Cluster](t, b, "cluster", "show", "demo").ExtendedProperties["endpoint_ip"]
	master, pods := b.machine(t, b.node(t, "demo", "demo-master-0")), webPods(t, b)
	b.kube(t, "demo", "label", "pod", pods[0].name, "victim=yes")
	service := b.kube(t, "demo", "expose", "pod", pods[0].name, "--name", "victim", "--protocol", "UDP", "--port", "9", "-o", "jsonpath={.spec.clusterIP}")

	t.Run("other subnets", func(t *testing.T) {
		user := netip.MustParseAddr(shared.RangeEnd).Next().String()
		outsider := wiretest.Host.Plug(t, b.bridge, b.bridge+"b", shared.RangeEnd+"/24")
		outsider.Shell(t, `ip address add "$1/24" dev eth0; ip route add default via "$2"`, user, shared.Gateway)
		in := wiretest.Datagram{From: outsider, Source: user, To: master.Namespace, Destination: master.address, Port: 9}
		in.Expect(t, "a user reaches a node", true)
		in.Source = shared.RangeEnd
		in.Expect(t, "a VM in the shared subnet reaches a node", false)
		wiretest.Datagram{From: pods[0].Namespace, To: outsider, Destination: user, Port: 9}.Expect(t, "a pod reaches the outside", true)
	})
	t.Run("gratuitous ARP", func(t *testing.T) {
		master.ExpectTakeover(t, "the master takes the API's address", true, attacker.Namespace, endpoint)
		pods[0].node.ExpectTakeover(t, "a worker takes the API's address", false, attacker.Namespace, endpoint)
		master.ExpectTakeover(t, "the master takes a worker's address", false, attacker.Namespace, pods[0].node.address)
	})
	t.Run("a worker poses as another node", func(t *testing.T) { testImpersonation(t, b, pods[0].node) })
	t.Run("routes and forged VXLAN", func(t *testing.T) { testIntrusion(t, attacker, pods[0], pods[1], service) })
	t.Run("packets for cluster IPs stay inside", func(t *testing.T) {
		const unused, dns = "10.111.255.254", "10.96.0.10"
		node := pods[0].node
		testLeak(t, pods[0].Namespace, node, attacker, unused)
		testLeak(t, node.Namespace, node, attacker, dns)
	})
	t.Run("network policies", func(t *testing.T) { testNetworkPolicy(t, b, pods[0], pods[1], service) })
	b.kube(t, "demo", "delete", "service", "victim")
	t.Run("forged VRRP", func(t *testing.T) { testForgedAdverts(t, b, attacker, master, endpoint) })
}

// requestCertificate asks for the certificate of the node $name with the kubelet's credentials.
const requestCertificate = `request=$(openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /dev/null \
  -subj "/O=system:nodes/CN=system:node:$name" 2>/dev/null | base64 -w0)
kubectl --kubeconfig /etc/kubernetes/kubelet.conf create --validate=false -f - 2>&1 <<EOF || true
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: $name}
spec: {request: $request, signerName: kubernetes.io/kube-apiserver-client-kubelet, usages: [digital signature, client auth]}
EOF`

// testImpersonation checks that no token lets a worker join under another name, and that its own
// identity gets no certificate of another node.
func testImpersonation(t *testing.T, b *box, worker machine) {
	own := strings.TrimSpace(worker.exec(t, "uname -n"))
	eventually(t, "no bootstrap token exists", time.Minute, func() (bool, string) { // Kubernetes deletes kubeadm's expired one
		got := b.kube(t, "demo", "get", "secrets", "-n", "kube-system", "--field-selector", "type=bootstrap.kubernetes.io/token", "-o", "name")
		return got == "", got
	})
	for name, want := range map[string]string{own: "created", "demo-master-0": "forbidden"} {
		if got := worker.exec(t, "name="+name+"\n"+requestCertificate); !strings.Contains(got, want) {
			t.Errorf("%s requests the certificate of %s: got %q, want %q", own, name, got, want)
		}
	}
}

// finishRotation drops the old CA once the nodes have the next one. All later changes of the cluster
// prove that old and new nodes work without it.
func finishRotation(t *testing.T, b *box) {
	var before model.CAStatus
	eventually(t, "all nodes have the next CA", 3*time.Minute, func() (bool, string) {
		before = get[model.CAStatus](t, b, "ca", "show")
		return len(before.PendingNodes) == 0, fmt.Sprint(before.PendingNodes)
	})
	b.run(t, time.Minute, "ca", "finish-rotation")
	if got := get[model.CAStatus](t, b, "ca", "show").Fingerprint; got != before.NextFingerprint {
		t.Errorf("got CA %s, want %s", got, before.NextFingerprint)
	}
}

// openFirewall removes a node's rules. It keeps their table, or Pleiad would load them again during the test.
const openFirewall = "nft flush table inet pleiad"

// testIntrusion sends packets to a pod with its node's firewall, without it, and with the rules
// that the node loads when it boots.
func testIntrusion(t *testing.T, attacker machine, victim, other webPod, service string) {
	const forge = `ip link add forged up type vxlan id 1 remote "$1" dstport 8472; ip neighbour add "$2" dev forged lladdr "$3"`
	for _, from := range []wiretest.Namespace{attacker.Namespace, other.Namespace} {
		from.Shell(t, forge, victim.node.address, victim.address, victim.node.Interface(t, "flannel.1").HardwareAddr.String())
		defer from.Shell(t, "ip link delete forged")
	}
	attack := func(want bool) {
		for _, a := range []struct {
			from               wiretest.Namespace
			destination, route string
		}{
			{attacker.Namespace, victim.address, "via " + victim.node.address},
			{attacker.Namespace, service, "via " + victim.node.address},
			{attacker.Namespace, victim.address, "dev forged"},
			{other.Namespace, victim.address, "dev forged"},
		} {
			a.from.Shell(t, `ip route replace "$1" $2`, a.destination, a.route)
			wiretest.Datagram{From: a.from, To: victim.Namespace, Destination: a.destination, Port: 9}.Expect(t, fmt.Sprint(a), want)
		}
	}
	attack(false)
	for _, p := range []webPod{victim, other} {
		p.node.exec(t, openFirewall)
	}
	attack(true)
	for _, p := range []webPod{victim, other} {
		p.node.exec(t, "systemctl start pleiad-firewall")
	}
	attack(false)
}

// testLeak routes a cluster IP from a node to a neighbor, which stands in for the default gateway.
// kube-proxy has no rules for the port that it sends to.
func testLeak(t *testing.T, from wiretest.Namespace, node, neighbor machine, clusterIP string) {
	neighbor.Shell(t, `ip address add "$1/32" dev eth0`, clusterIP)
	defer neighbor.Shell(t, `ip address delete "$1/32" dev eth0`, clusterIP)
	node.Shell(t, `ip route add "$1" via "$2"`, clusterIP, neighbor.address)
	defer node.Shell(t, `ip route delete "$1"`, clusterIP)

	leak := wiretest.Datagram{From: from, To: neighbor.Namespace, Destination: clusterIP, Port: 9}
	leak.Expect(t, "a packet for "+clusterIP+" leaves the node", false)
	node.exec(t, openFirewall)
	leak.Expect(t, "a packet for "+clusterIP+" leaves a node without a firewall", true)
	node.exec(t, "systemctl start pleiad-firewall")
}

const onlyFriends = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-friends}
spec:
  podSelector: {matchLabels: {victim: "yes"}}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {matchLabels: {friend: "yes"}}}]
  - ports: [{port: 8080}]
`

func testNetworkPolicy(t *testing.T, b *box, victim, other webPod, service string) {
	in := wiretest.Datagram{From: other.Namespace, To: victim.Namespace, Destination: service, Port: 9}
	out := wiretest.Datagram{From: victim.Namespace, To: other.Namespace, Destination: other.address, Port: 9}
	in.Expect(t, "ingress without a policy", true)
	if text, err := b.tryKube(t, "demo", onlyFriends, "apply", "-f", "-"); err != nil {
		t.Fatalf("apply: %v\n%s", err, text)
	}
	eventually(t, "the node loads the policy", 2*time.Minute, func() (bool, string) {
		got := victim.node.Shell(t, "nft list tables")
		return strings.Contains(got, "network-policy"), got
	})
	in.Expect(t, "ingress from a stranger", false)
	out.Expect(t, "egress", false)
	if got := other.Shell(t, `curl --silent --noproxy '*' "http://$1:8080"`, victim.address); strings.TrimSpace(got) != victim.name {
		t.Errorf("got %q from the open port, want %s", got, victim.name)
	}
	b.kube(t, "demo", "label", "pod", other.name, "friend=yes")
	in.Expect(t, "ingress from a friend", true)
	b.kube(t, "demo", "delete", "networkpolicy", "only-friends")
	out.Expect(t, "egress after the policy was deleted", true)
}

// testForgedAdverts tells the master that the attacker has the API's address, with and without
// keepalived's check of the sender.
func testForgedAdverts(t *testing.T, b *box, attacker, master machine, endpoint string) {
	from, to := net.ParseIP(attacker.address).To4(), net.ParseIP(master.address).To4()
	// RFC 5798: version 3, router 61, priority 254, one address, an interval of 0.5 seconds.
	advert := append([]byte{0x31, 61, 254, 1, 0, 50, 0, 0}, net.ParseIP(endpoint).To4()...)
	var sum uint32
	for word := range slices.Chunk(slices.Concat(from, to, net.IP{0, 112, 0, byte(len(advert))}, advert), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}
	binary.BigEndian.PutUint16(advert[6:], ^uint16(sum%0xffff))
	attacker.Shell(t, "echo 255 >/proc/sys/net/ipv4/ip_default_ttl")
	attack := func() bool {
		attacker.Do(t, func() error {
			conn, err := net.DialIP("ip4:112", nil, &net.IPAddr{IP: to})
			if err != nil {
				return err
			}
			_, err = conn.Write(advert)
			return errors.Join(err, conn.Close())
		})
		return !hasAddress(t, master.Namespace, endpoint)
	}
	wiretest.Expect(t, "a forged advert removes the API's address", false, attack)
	master.exec(t, "sed -i.good /check_unicast_src/d /etc/keepalived/keepalived.conf; systemctl reload keepalived")
	wiretest.Expect(t, "the same advert without the check", true, attack)
	master.exec(t, "cd /etc/keepalived; mv keepalived.conf.good keepalived.conf; systemctl restart keepalived")
	eventually(t, "the API is back", 2*time.Minute, func() (bool, string) {
		out, err := b.tryKube(t, "demo", "", "get", "--raw", "/readyz")
		return err == nil, out
	})
}

// testSwarmFirewall checks that containers on two nodes share an overlay network, and that another
// machine cannot enter it.
func testSwarmFirewall(t *testing.T, b *box, d *docker, cluster string) {
	d.run(t, "network", "create", "--driver", "overlay", "--attachable", "--subnet", "100.64.49.0/24", "--opt", "com.docker.network.driver.overlay.vxlanid_list=5000", "inner")
	start := func(name, address string) (machine, wiretest.Namespace) {
		node := b.machine(t, b.node(t, cluster, name))
		key := node.exec(t, "docker run --detach --name inner --network inner --ip "+address+" "+busyboxInDocker+
			" busybox sleep 1000 >/dev/null; docker inspect --format '{{.NetworkSettings.SandboxKey}}' inner")
		return node, wiretest.Namespace(fmt.Sprintf("/proc/%d/root%s", node.pid, strings.TrimPrefix(strings.TrimSpace(key), "/var")))
	}
	const inner = "100.64.49.100"
	node, victim := start("swarm2-worker-0", inner)
	defer node.exec(t, "docker rm --force inner")
	peer, friend := start("swarm2-worker-1", "100.64.49.101")
	defer peer.exec(t, "docker rm --force inner")
	wiretest.Datagram{From: friend, To: victim, Destination: inner, Port: 9}.Expect(t, "reach a container on another node", true)

	attacker := wiretest.Host.Plug(t, b.bridge, b.bridge+"c", get[model.Subnet](t, b, "subnet", "show", "nodes").RangeEnd+"/24")
	attacker.Shell(t, `ip link add forged up type vxlan id 5000 remote "$1" dstport 4789; ip address add 100.64.49.200/24 dev forged
		ip neighbour add "$2" dev forged lladdr "$3"`, node.address, inner, victim.Interface(t, "eth0").HardwareAddr.String())
	forged := wiretest.Datagram{From: attacker, To: victim, Destination: inner, Port: 9}
	forged.Expect(t, "forged VXLAN", false)
	node.exec(t, openFirewall)
	forged.Expect(t, "forged VXLAN without the firewall", true)
	node.exec(t, "systemctl start pleiad-firewall")
}

// testForeignHosts dedicates both empty hosts to another tenant for a while.
func testForeignHosts(t *testing.T, b *box) {
	b.run(t, time.Minute, "tenant", "create", "rival")
	dedicate := func(tenant string) {
		for _, host := range []string{"host-0", "host-1"} {
			b.run(t, time.Minute, "host", "update", host, "--tenant", tenant)
		}
	}
	dedicate("rival")
	b.refuse(t, "2 are not available to this tenant", "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0", "-v", "small")
	b.refuse(t, "2 dedicated hosts", "tenant", "delete", "rival")
	dedicate("")
	b.run(t, time.Minute, "tenant", "delete", "rival")
	b.run(t, time.Minute, "deployment", "update", "--separate-tenants")
	if !get[model.Deployment](t, b, "deployment", "show").SeparateTenants {
		t.Error("got tenants that share hosts, want them to be separate")
	}
}

// testServerOnHost starts another server, without the devbox's flag --allow-local-containers.
func testServerOnHost(t *testing.T, b *box) {
	other := &box{dir: t.TempDir(), pleiad: b.pleiad}
	address, ready := fmt.Sprintf("127.0.0.1:%d", b.port+50), filepath.Join(other.dir, "ready")
	server := exec.CommandContext(t.Context(), b.pleiad, "server", "--data-dir", other.dir, "--listen", address, "--advertise", "127.0.0.1", "--ready-file", ready)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test's context has killed it
	var fingerprint []byte
	eventually(t, "the server is ready", 3*time.Minute, func() (bool, string) {
		fingerprint, _ = os.ReadFile(ready)
		return len(fingerprint) > 0, "no ready file"
	})
	other.run(t, time.Minute, "target", "set", "https://"+address, "--fingerprint", strings.TrimSpace(string(fingerprint)))
	other.run(t, time.Minute, "target", "login", "--token-file", filepath.Join(other.dir, "admin.token"))
	other.refuse(t, "--allow-local-containers", "host", "create", "--address", "unix:"+filepath.Join(b.hostDir(0), "unix.socket"))
}
