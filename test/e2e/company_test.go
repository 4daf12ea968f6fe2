package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// office is a subnet with a small MTU, two DNS servers, and a registry and a proxy that demand a password.
type office struct {
	*company
	b *box
	// registry is the name and port of the registry. Only the zone's server knows the name.
	registry     string
	passwordFile string
}

// lookups are the names that every node and container must resolve. Nothing connects to their addresses.
var lookups = map[string]string{
	"www.public.test":   "192.0.2.1", // the subnet's server
	"wiki.company.test": "192.0.2.2", // the zone's server
	"wiki":              "192.0.2.2", // the search domain
	"git.corp.local":    "192.0.2.3", // a fixed host
}

// testCompanyServices sees the effect of each setting of a company's network in the three schedulers.
func testCompanyServices(t *testing.T, b *box) {
	o := newOffice(t, b)
	t.Run("Kubernetes", o.testKubernetes)
	t.Run("Swarm", o.testSwarm)
	t.Run("Nomad", o.testNomad)
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle=", "--dns-zone=", "--dns-host=", "--search-domains=", "--ntp-servers=")
	b.run(t, time.Minute, "subnet", "delete", "office")
}

func newOffice(t *testing.T, b *box) *office {
	o, ca := &office{company: newCompany(t, b), b: b, passwordFile: filepath.Join(t.TempDir(), "password")}, newCompanyCA(t, "office")
	gateway := b.address.Addr().String()
	o.registry = strings.Replace(o.address, gateway, registryName, 1)
	o.serveWith(t, ca)
	o.changePassword(t)

	network := strings.TrimSuffix(gateway, "1")
	dns := network + "250"
	servers := wiretest.Host.Plug(t, b.bridge, "pl-office", dns+"/24")
	startDNS(t, servers, "--host-record=www.public.test,192.0.2.1")
	startDNS(t, servers, "--port=5300", "--host-record=wiki.company.test,192.0.2.2", "--host-record="+registryName+","+gateway)
	b.run(t, time.Minute, "subnet", "create", "-n", "office", "-p", b.bridge, "--cidr", network+"0/24", "--gateway", gateway,
		"--range", network+"200-"+network+"240", "--dns", dns, "--mtu", "1400", "--docker-cidr", "198.18.0.0/20")
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", ca.file, "--dns-zone", "company.test="+dns+":5300",
		"--dns-host", "git.corp.local=192.0.2.3", "--search-domains", "company.test", "--ntp-servers", dns)
	return o
}

// startDNS runs a server that forwards nothing.
func startDNS(t *testing.T, in wiretest.Namespace, flags ...string) {
	server := exec.CommandContext(t.Context(), "dnsmasq", append(flags, "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--address=/#/")...)
	in.Do(t, server.Start)
	t.Cleanup(func() { _ = server.Wait() })
}

func (o *office) changePassword(t *testing.T) {
	a := &model.Account{User: "robot$ci", Password: `p@ss %h "$x' ` + rand.Text()}
	o.account.Store(a)
	check(t, os.WriteFile(o.passwordFile, []byte(a.Password+"\n"), 0o600))
}

func (o *office) passwordFor(host string) string {
	return "--password-file=robot$ci@" + host + "=" + o.passwordFile
}

// enter returns the nodes of a cluster, after checking their DNS. The first cluster fills the registry.
func (o *office) enter(t *testing.T, cluster, pull string) *companyNodes {
	nodes := &companyNodes{b: o.b}
	nodes.add(t, cluster, pull)
	nodes.awaitSettings(t)
	for _, run := range nodes.on {
		if o.layer == nil {
			o.layer = []byte(run(packBusybox))
			o.push(t, "app:1", "app:2", "app:3", "app:4")
		}
		checkLookups(t, run)
	}
	return nodes
}

// update changes a cluster, expects no warning, and waits for its nodes.
func (o *office) update(t *testing.T, nodes *companyNodes, flags ...string) {
	t.Helper()
	stdout, stderr, err := o.b.try(t, time.Minute, append([]string{"cluster", "update", nodes.clusters[0]}, flags...)...)
	if err != nil || strings.Contains(stdout+stderr, "checked") {
		t.Fatalf("got %v and %s%s, want a checked update", err, stdout, stderr)
	}
	nodes.awaitSettings(t)
}

// awaitOutput repeats a script until its output contains want.
func awaitOutput(t *testing.T, run func(string) string, script, want string) {
	t.Helper()
	eventually(t, script+" prints "+want, 4*time.Minute, func() (bool, string) {
		out := run("(" + script + ") 2>&1 || true")
		return strings.Contains(out, want), out
	})
}

func checkLookups(t *testing.T, run func(string) string) {
	t.Helper()
	for name, address := range lookups {
		awaitOutput(t, run, "busybox nslookup -type=a "+name, address)
	}
}

func (o *office) testKubernetes(t *testing.T) {
	b := o.b
	createPlain(t, b, "office", "-w", "office", o.passwordFor(o.registry))
	nodes := o.enter(t, "office", "crictl pull")
	worker := nodes.on["office-worker-0"]
	b.kube(t, "office", "run", "app", "--image", o.registry+"/library/app:1")
	b.kube(t, "office", "wait", "--for", "condition=Ready", "--timeout", "55s", "pod/app")
	pod := func(script string) string {
		return b.kube(t, "office", "exec", "app", "--", "busybox", "sh", "-c", script)
	}
	checkLookups(t, pod)
	awaitOutput(t, pod, "busybox ip link show eth0", "mtu 1350")
	b.run(t, time.Minute, "cluster", "update", "office", "--dns-host", "late.company.test=192.0.2.4")

	t.Run("a wrong password changes nothing", func(t *testing.T) {
		started := worker("systemctl show --property InvocationID containerd")
		check(t, os.WriteFile(o.passwordFile, []byte("wrong"), 0o600))
		b.refuse(t, o.registry+" refuses the password of user robot$ci", "cluster", "update", "office", o.passwordFor(o.registry))
		b.refuse(t, "refuses the password", "cluster", "update", "office", "--https-proxy", o.proxy, o.passwordFor(o.proxy))
		b.refuse(t, "refuses the password", "deployment", "update", o.passwordFor(o.address))
		nodes.checkPull(t, o.registry+"/library/app:2")
		awaitOutput(t, worker, "systemctl show --property InvocationID containerd", started)
	})
	t.Run("a new password, a mirror and a proxy", func(t *testing.T) {
		o.changePassword(t)
		o.update(t, nodes, "--https-proxy", o.proxy, "--no-proxy", o.registry, "--registry-mirror", o.mirror(),
			o.passwordFor(o.registry), o.passwordFor(o.address), o.passwordFor(o.proxy), o.passwordFor(registryName))
		for _, image := range []string{o.registry + "/library/app:2", "library/app:3", registryName + "/library/app:4"} {
			nodes.checkPull(t, image)
		}
		o.checkSecrecy(t, worker)
	})
	t.Run("a running pod finds a new host", func(t *testing.T) { awaitOutput(t, pod, "busybox nslookup -type=a late", "192.0.2.4") })
	t.Run("a restart keeps the settings", func(t *testing.T) {
		b.run(t, 5*time.Minute, "node", "restart", "office-worker-0")
		checkLookups(t, worker)
		awaitOutput(t, worker, "ip link show eth0", "mtu 1400")
		nodes.checkPull(t, registryName+"/library/app:4")
	})
	t.Run("removed passwords leave the nodes", func(t *testing.T) {
		flags := []string{"--https-proxy=", "--no-proxy="}
		for _, name := range get[model.Cluster](t, b, "cluster", "show", "office").PasswordsFor {
			flags = append(flags, "--password-file="+name+"=")
		}
		o.update(t, nodes, flags...)
		awaitOutput(t, worker, "crictl pull "+o.registry+"/library/app:3", "no basic auth credentials")
		awaitOutput(t, worker, o.findPassword("")+"; echo none", "none")
	})
	b.run(t, 5*time.Minute, "cluster", "delete", "office")
}

// findPassword returns a script that exits if a file that passes some tests of find(1) has the password.
func (o *office) findPassword(tests string) string {
	a := o.account.Load()
	return fmt.Sprintf("find /etc /run/pleiad-node -type f %s -exec grep -lF -e %s -e %s {} + | grep . && exit", tests, strings.Fields(a.Password)[3], a.Encoded())
}

// checkSecrecy looks for the password where viewers and a node's other users could find it.
func (o *office) checkSecrecy(t *testing.T, node func(string) string) {
	a := o.account.Load()
	awaitOutput(t, node, o.findPassword("-perm /o+r")+"; echo none", "none")
	node("echo " + a.Encoded() + " | base64 --decode | systemd-cat; journalctl --sync")
	shown := node("systemctl show containerd; ps axww") + o.b.run(t, time.Minute, "node", "logs", "office-worker-0", "--lines", "5000") +
		o.b.run(t, time.Minute, "cluster", "show", "office", "-o", "json") + string(must(os.ReadFile(filepath.Join(o.b.dir, "server.log"))))
	if strings.Contains(shown, strings.Fields(a.Password)[3]) || strings.Contains(shown, a.Encoded()) {
		t.Error("got the password in a unit, an argument, a log or an answer, want it nowhere")
	}
}

// inContainer returns a function that runs scripts in the newest container of a node.
func inContainer(node func(string) string) func(string) string {
	return func(script string) string {
		return node("docker exec $(docker ps --quiet --filter label=tag | head -n 1) busybox sh -c '" + script + "' 2>&1 || true")
	}
}

func (o *office) testSwarm(t *testing.T) {
	b := o.b
	enableSwarms(t, b)
	b.run(t, 5*time.Minute, "cluster", "create", "-n", "docks", "-k", "Swarm", "-s", "1", "-v", "small", "-w", "office")
	nodes := o.enter(t, "docks", "")
	b.refuse(t, "cannot sign in at a registry", "cluster", "update", "docks", o.passwordFor(o.registry))
	o.update(t, nodes, "--https-proxy", o.proxy, o.passwordFor(o.proxy))
	nodes.on["docks-manager-0"](fmt.Sprintf(`export DOCKER_CONFIG=/tmp; echo '{"auths":{"%s":{"auth":"%s"}}}' >/tmp/config.json
		docker network create --driver overlay back
		docker service create --detach --with-registry-auth --network back --endpoint-mode dnsrr %[1]s/library/app:1`, registryName, o.account.Load().Encoded()))
	worker := nodes.on["docks-worker-0"]
	task := inContainer(worker)
	checkLookups(t, task)
	awaitOutput(t, task, "busybox ip link show eth0", "mtu 1350")
	awaitOutput(t, task, "busybox ip link show eth1", "mtu 1400")
	awaitOutput(t, task, "busybox ip address show eth1", "inet 198.18.")
	awaitOutput(t, worker, "ip route | grep ^172 || echo none", "none")
	b.run(t, 5*time.Minute, "cluster", "delete", "docks")
}

// privateJob takes an image.
const privateJob = `NOMAD_ADDR=https://$(hostname -i):4646 NOMAD_CACERT=/etc/nomad.d/tls/ca.pem NOMAD_TOKEN=$(cat /etc/nomad.d/acl/token) nomad job run -detach - <<END
job "private" {
  task "app" {
    driver = "docker"
    config { image = "%s" }
    resources { memory = 64 }
  }
}
END`

func (o *office) testNomad(t *testing.T) {
	k := newKindTrial(t, o.b, "../../kinds/nomad")
	k.name, k.options = "jobs", append(k.options, "-w", "office")
	k.create(t)
	nodes := o.enter(t, k.name, "")
	o.update(t, nodes, o.passwordFor(o.registry))
	client := nodes.on["jobs-client-0"]
	awaitOutput(t, client, "jq '.auths | keys' /etc/docker/auth.json", o.registry)
	nodes.on["jobs-server-0"](fmt.Sprintf(privateJob, o.registry+"/library/app:1"))
	task := inContainer(client)
	checkLookups(t, task)
	awaitOutput(t, task, "busybox nslookup -type=a proof.service.consul", "Name:")
	awaitOutput(t, task, "busybox ip link show eth0", "mtu 1400")
	awaitOutput(t, client, "ip route show dev docker0", "198.18.0.0/24")
	awaitOutput(t, client, "ip route show dev nomad", "198.18.8.0/21")
	k.delete(t)
}
