package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// rented has own machines as a provider rents them out: each has a /32, and reaches the others only through a router.
type rented struct {
	yard
	// router is this machine, which also runs the users' load balancer.
	router string
	// addresses are those of the machines, by name.
	addresses map[string]string
	balancer  string // the socket for HAProxy's commands
}

// The router carries neither VRRP nor anything for the outside, and tells no machine of a shorter way.
const rentedRules = `ip link delete "$1" 2>/dev/null || true
ip link add "$1" up type bridge
ip address add "$2/24" dev "$1"
nft --file - <<END
add table ip $1
flush table ip $1
table ip $1 {
  chain forward {
    type filter hook forward priority filter
    iifname $1 oifname != $1 drop
    iifname $1 ip protocol 112 drop
  }
  chain output {
    type filter hook output priority filter
    oifname $1 icmp type redirect drop
  }
}
END`

func newRented(t *testing.T, machines int) rented {
	t.Helper()
	r := rented{yard: newYard(t, "trixie"), addresses: map[string]string{}}
	// These addresses are not private, and yet reserved for tests (RFC 2544).
	bridge, prefix := r.bridge+"r", fmt.Sprintf("198.19.%d.", r.address.Addr().As4()[2])
	r.router = prefix + "1"
	wiretest.Host.Shell(t, rentedRules, bridge, r.router)
	t.Cleanup(func() { wiretest.Host.Shell(t, `ip link delete "$1"; nft delete table ip "$1"`, bridge) })

	userData := filepath.Join(t.TempDir(), "user-data")
	script := r.run(t, time.Minute, "machine", "token", "--user-data", "--approve", "--label", "site=rented", "--machines", fmt.Sprint(machines))
	check(t, os.WriteFile(userData, []byte(script), 0o600))

	r.lxc(t, 0, "image", "import", filepath.Join(r.system, "plain.tar"), "--alias", "plain")
	for i := range machines {
		name, address := fmt.Sprint("rented-", i), fmt.Sprint(prefix, 20+10*i)
		network := fmt.Sprintf("[Match]\nName=eth0\n[Network]\nAddress=%s/32\n[Route]\nGateway=%s\nGatewayOnLink=yes\n", address, r.router)
		// The port passes nothing to its neighbors, and no packet or ARP with another address.
		r.startMachine(t, name, network, "parent="+bridge, "security.port_isolation=true", "security.ipv4_filtering=true", "ipv4.address="+address)
		r.lxc(t, 0, "file", "push", userData, name+"/root/")
		r.shell(t, name, "set -e; dpkg --purge pleiad-machine; rm /etc/apt/sources.list; sh /root/user-data; sh /root/user-data")
		r.addresses[name] = address
	}
	eventually(t, "all machines are hosts with the label", 3*time.Minute, func() (bool, string) {
		hosts := get[[]model.Host](t, r.box, "host", "list")
		isOther := func(h model.Host) bool { return h.Labels["site"] != "rented" || h.State != model.HostReady }
		return len(slices.DeleteFunc(slices.Clone(hosts), isOther)) == machines, fmt.Sprint(hosts)
	})
	r.run(t, time.Minute, "subnet", "create", "-n", "rented", "--portgroups", prefix+"0/24", "--cidr", prefix+"0/24", "--dns", r.router)

	return r
}

// startBalancer runs HAProxy with the manual's configuration. It has a disabled server for each machine.
func (r *rented) startBalancer(t *testing.T, port string) {
	t.Helper()
	dir := t.TempDir()
	r.balancer = dir + "/socket"

	_, example, _ := strings.Cut(string(must(os.ReadFile("../../docs/hosts/routed-networks.md"))), "```haproxy\n")
	example, _, _ = strings.Cut(example, "  server ")
	config := "global\n  maxconn 500\n  stats socket " + r.balancer + " level admin\n" + strings.Replace(example, ":5432", r.router+":"+port, 1)
	for _, address := range r.addresses {
		config += fmt.Sprintf("  server %s %[1]s:%s disabled\n", address, port)
	}
	check(t, os.WriteFile(dir+"/haproxy.cfg", []byte(config), 0o600))

	haproxy := exec.CommandContext(t.Context(), "haproxy", "-db", "-f", dir+"/haproxy.cfg")
	haproxy.Stderr, haproxy.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, haproxy.Start())
	t.Cleanup(func() { _ = haproxy.Wait() }) // the end of the test has killed it
	awaitPort(t, r.router, port, true)
}

// followTargets gives the load balancer the cluster's present targets, and returns the cluster.
func (r rented) followTargets(t *testing.T) model.Cluster {
	t.Helper()
	c := get[model.Cluster](t, r.box, "cluster", "show", "demo")

	var commands []string
	for _, address := range r.addresses {
		isTarget := slices.ContainsFunc(c.EndpointTargets, func(e model.EndpointTarget) bool { return e.Address == address })
		commands = append(commands, map[bool]string{true: "enable", false: "disable"}[isTarget]+" server cluster/"+address)
	}

	conn := must(new(net.Dialer).DialContext(t.Context(), "unix", r.balancer))
	must(fmt.Fprintln(conn, strings.Join(commands, ";")))
	if refusal := strings.TrimSpace(string(must(io.ReadAll(conn)))); refusal != "" {
		t.Fatalf("got %q from HAProxy, want no answer", refusal)
	}
	check(t, conn.Close())

	return c
}

// serving returns the machine of a target that serves.
func (r rented) serving(t *testing.T) string {
	t.Helper()
	targets := r.followTargets(t).EndpointTargets

	return r.node(t, "demo", targets[slices.IndexFunc(targets, func(e model.EndpointTarget) bool { return e.Serves })].Node).Host
}

// routedKind says how a test uses a kind. Its commands are those of its client, and take the name of a note.
type routedKind struct {
	image, port string
	flags       []string
	write, read func(note string) []string
}

func TestRoutedPostgreSQL(t *testing.T) {
	sql := func(format string) func(string) []string {
		return func(note string) []string { return []string{"-c", fmt.Sprintf(format, note)} }
	}
	r := newRented(t, 4)
	r.run(t, 10*time.Minute, "image", "create", filepath.Join(*kindImages, "postgresql.tar"), "-n", "postgresql", "-i", "ON_DEMAND")
	r.live(t, routedKind{
		image: filepath.Join(*kindImages, "postgresql.tar"), port: "5432", flags: []string{"--type", "postgresql"},
		write: sql("CREATE TABLE IF NOT EXISTS %s AS SELECT 1"), read: sql("TABLE %s"),
	})
}

func TestRoutedKubernetes(t *testing.T) {
	r := newRented(t, 4)
	t.Setenv("PATH", filepath.Join(r.dir, "bin")+":"+os.Getenv("PATH"))
	r.live(t, routedKind{
		image: r.image, port: "6443", flags: []string{"--type", "kubernetes", "-c", "0", "--add-on", "none"},
		write: func(note string) []string {
			return []string{"label", "--overwrite", "namespace/default", note + "=kept"}
		},
		read: func(note string) []string {
			return []string{"wait", "namespace/default", "--timeout=0", "--for=jsonpath={.metadata.labels." + note + "}=kept"}
		},
	})
}

// live takes three voters through the replacement of all, and the loss of one.
func (r rented) live(t *testing.T, k routedKind) {
	create := append([]string{"cluster", "create", "demo", "--control-plane", "3", "-v", "small", "--subnet-id", "rented"}, k.flags...)
	r.refuse(t, "--endpoint-host", create...)
	_, warnings, err := r.try(t, 15*time.Minute, append(create, "--endpoint-host", r.router)...)
	if wantIn(t, warnings, "does not encrypt"); err != nil {
		t.Fatalf("%v: %s", err, warnings)
	}
	t.Log(r.run(t, time.Minute, "cluster", "show", "demo", "-o", "table"))

	use := func(args []string) (bool, string) {
		_, stderr, err := r.try(t, 20*time.Second, append([]string{"cluster", "connect", "demo", "--"}, args...)...)
		return err == nil, stderr
	}
	await := func(args []string) {
		t.Helper()
		eventually(t, "the endpoint serves", 3*time.Minute, func() (bool, string) { return use(args) })
	}
	r.startBalancer(t, k.port)
	firstImage := r.followTargets(t).ImageID
	await(k.write("first"))

	t.Log("no node leaves before the load balancer knows its successor")
	r.run(t, 10*time.Minute, "image", "create", k.image, "-n", "again", "-i", "ON_DEMAND")
	r.run(t, time.Minute, "cluster", "upgrade", "demo", "-i", "again", "--no-wait")
	task := get[model.Cluster](t, r.box, "cluster", "show", "demo").TaskID
	eventually(t, "the task waits for the load balancer", 10*time.Minute, func() (bool, string) {
		progress := r.run(t, time.Minute, "task", "show", task, "-o", "json")
		return strings.Contains(progress, "to check the new target"), progress
	})

	t.Log("the endpoint outlasts all three voters")
	var failures []string
	served := time.Now()
	eventually(t, "the upgrade has ended", 25*time.Minute, func() (bool, string) {
		c := r.followTargets(t)
		if ok, why := use(k.read("first")); ok {
			served = time.Now()
		} else {
			failures = append(failures, why)
		}
		if c.ErrorReason != "" || time.Since(served) > 2*time.Minute {
			t.Fatalf("got the error %q and the failed reads %q, want an endpoint that serves", c.ErrorReason, failures)
		}
		return c.TaskID == "", fmt.Sprint(c.EndpointTargets)
	})
	t.Logf("%d reads have failed: %q", len(failures), failures)

	nodes := get[[]model.VM](t, r.box, "cluster", "list-vms", "demo")
	if len(nodes) != 3 || slices.ContainsFunc(nodes, func(v model.VM) bool { return v.SourceImageID == firstImage }) {
		t.Fatalf("got the nodes %+v, want three of the new image", nodes)
	}
	r.run(t, 5*time.Minute, "cluster", "backup", "create", "demo")

	t.Log("a voter that serves is lost")
	await(k.write("second"))
	r.lxc(t, 0, "stop", "--force", r.serving(t))
	await(k.write("third"))
	await(k.read("second"))
}

// TestRoutedIngress reaches an application at a worker's own address.
func TestRoutedIngress(t *testing.T) {
	r := newRented(t, 3)
	r.run(t, 15*time.Minute, "cluster", "create", "demo", "--type", "kubernetes", "-c", "2", "-v", "small", "--subnet-id", "rented",
		"--endpoint-host", r.router, "--add-on", "ingress")
	r.startBalancer(t, "6443")
	r.followTargets(t)
	eventually(t, "the endpoint serves", 3*time.Minute, func() (bool, string) {
		out, err := r.tryKube(t, "demo", "", "get", "nodes")
		return err == nil, out
	})

	r.startWeb(t)
	r.kube(t, "demo", "create", "ingress", "web", "--rule", "/*=web:80")
	url := "http://" + r.addresses[r.node(t, "demo", "demo-worker-0").Host]
	eventually(t, "the application answers at "+url, 5*time.Minute, func() (bool, string) {
		answer, err := (&http.Client{Timeout: 5 * time.Second}).Do(must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)))
		if err != nil {
			return false, err.Error()
		}
		return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK, answer.Status
	})
	r.awaitHealthy(t, "demo", 3)
}
