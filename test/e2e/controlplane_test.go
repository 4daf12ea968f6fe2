package e2e

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestControlPlane checks that a cluster's API survives all of this: the control plane grows
// to three nodes, nodes lose power, the node with the API's address is deleted on its host, a
// host is evacuated, the control plane shrinks, and all nodes move to another image.
func TestControlPlane(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	t.Run("a server refuses containers on its machine", func(t *testing.T) { testServerOnHost(t, b) })
	t.Run("hosts of another tenant are refused", func(t *testing.T) { testForeignHosts(t, b) })
	network := createOwnSubnet(t, b)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "2", "-v", "small")
	b.run(t, time.Minute, "ca", "start-rotation")
	t.Run("a cluster in use", func(t *testing.T) { testClusterInUse(t, b) })
	t.Run("nodes follow a rotation of the CA", func(t *testing.T) { finishRotation(t, b) })
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "1")
	worker := b.kube(t, "demo", "get", "nodes", "-l", "!node-role.kubernetes.io/control-plane", "-o", "jsonpath={.items[0].metadata.name}")

	cluster := get[model.Cluster](t, b, "cluster", "show", "demo")
	resizeControlPlane(t, b, cluster, 3)
	testPowerLoss(t, b, "demo", "demo-master-1", worker)
	destroyAddressHolder(t, b, cluster)(t)

	const second = "host-1"
	watch := watchAPI(t, cluster.Endpoint)
	b.run(t, 10*time.Minute, "host", "enter-maintenance", second)
	t.Logf("during the evacuation the longest API outage was %.1f s", watch().Seconds())
	if left := b.instances(t, 1); left != "" {
		t.Errorf("instances left on the evacuated host: %s", left)
	}
	b.awaitHealthy(t, "demo", 4)
	if h := get[model.Host](t, b, "host", "show", second); h.State != model.HostMaintenance {
		t.Errorf("the evacuated host is %s, want MAINTENANCE", h.State)
	}
	b.run(t, time.Minute, "host", "exit-maintenance", second)

	resizeControlPlane(t, b, cluster, 1)
	watch = watchAPI(t, cluster.Endpoint)
	testImageChange(t, b, "demo", b.image)
	t.Logf("while the nodes were changed to another image the longest API outage was %.1f s", watch().Seconds())
	b.kube(t, "demo", "get", "namespace", "after")
	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
	b.run(t, time.Minute, "image", "delete", "again")
	deleteOwnSubnet(t, b, network)
	checkNothingLeft(t, b)
}

// masters returns the names of a cluster's Ready control plane nodes.
func masters(t *testing.T, b *box, cluster string) []string {
	t.Helper()
	return strings.Fields(b.kube(t, cluster, "get", "nodes", "-l", "node-role.kubernetes.io/control-plane", "-o",
		`jsonpath={range .items[?(@.status.conditions[-1].status=="True")]}{.metadata.name} {end}`))
}

func resizeControlPlane(t *testing.T, b *box, cluster model.Cluster, nodes int) {
	watch := watchAPI(t, cluster.Endpoint)
	b.run(t, 8*time.Minute, "cluster", "resize", cluster.Name, "--control-plane", strconv.Itoa(nodes))
	t.Logf("while the control plane was resized to %d the longest API outage was %.1f s", nodes, watch().Seconds())
	if got := masters(t, b, cluster.Name); len(got) != nodes {
		t.Fatalf("got masters %v, want %d", got, nodes)
	}
}

// destroyAddressHolder deletes the one of three masters that has the API's address, and then creates the
// namespace "after". The returned test waits until the master is replaced, which takes over a minute.
func destroyAddressHolder(t *testing.T, b *box, cluster model.Cluster) func(*testing.T) {
	nodes := len(get[[]model.VM](t, b, "cluster", "list-vms", cluster.Name))
	holder := addressHolder(t, b, cluster)
	began := time.Now()
	watch := watchAPI(t, cluster.Endpoint)
	b.destroy(t, holder)
	if _, err := b.tryKube(t, cluster.Name, "", "create", "namespace", "after"); err != nil {
		eventually(t, "kubectl writes again", 20*time.Second, func() (bool, string) {
			out, err := b.tryKube(t, cluster.Name, "", "create", "namespace", "after")
			return err == nil || strings.Contains(out, "AlreadyExists"), out
		})
	}
	t.Logf("the API accepted writes %.1f s after the node with its address was deleted; its longest outage was %.1f s",
		time.Since(began).Seconds(), watch().Seconds())
	return func(t *testing.T) {
		b.awaitHealthy(t, cluster.Name, nodes, holder.ID)
		t.Logf("the master was replaced after %.0f s at most", time.Since(began).Seconds())
		if got := masters(t, b, cluster.Name); len(got) != 3 || slices.Contains(got, holder.Name) {
			t.Errorf("got masters %v, want 3 without %s", got, holder.Name)
		}
		eventually(t, "Kubernetes removes the pods of the deleted node", 3*time.Minute, func() (bool, string) {
			members := b.kube(t, cluster.Name, "get", "pods", "-n", "kube-system", "-l", "component=etcd", "-o", "jsonpath={.items[*].metadata.name}")
			return len(strings.Fields(members)) == 3, members
		})
	}
}

// testPowerLoss powers nodes off. They must come back with their addresses and not be replaced.
func testPowerLoss(t *testing.T, b *box, cluster string, names ...string) {
	before := get[[]model.VM](t, b, "cluster", "list-vms", cluster)
	for _, v := range before {
		if slices.Contains(names, v.Name) {
			host, instance := b.instanceOf(t, v)
			b.lxc(t, host, "stop", "--force", instance)
		}
	}
	off := time.Now()
	for _, h := range get[[]model.Host](t, b, "host", "list") {
		b.run(t, time.Minute, "host", "provision", h.ID) // do not wait for the next health check
	}
	for _, v := range before { // Kubernetes may not have noticed that they were gone
		if !slices.Contains(names, v.Name) {
			continue
		}
		eventually(t, v.Name+" is back", 3*time.Minute, func() (bool, string) {
			out, err := b.tryKube(t, cluster, "", "get", "lease", "-n", "kube-node-lease", v.Name, "-o", "jsonpath={.spec.renewTime}")
			renewed, malformed := time.Parse(time.RFC3339, out)
			if err == nil && malformed == nil && renewed.After(off) && v.Role == "master" {
				out, err = b.tryKube(t, cluster, "", "get", "--raw", "/readyz", "--server", "https://"+v.Networks[0].IPAddress+":6443")
			}
			return err == nil && malformed == nil && renewed.After(off), out
		})
	}
	eventually(t, "all nodes are Ready", time.Minute, func() (bool, string) {
		out, err := b.tryKube(t, cluster, "", "get", "nodes", "--no-headers")
		return err == nil && strings.Count(out, " Ready ") == len(before), out
	})
	after := get[[]model.VM](t, b, "cluster", "list-vms", cluster)
	for i, v := range before {
		if len(after) != len(before) || after[i].ID != v.ID || after[i].Networks[0].IPAddress != v.Networks[0].IPAddress {
			t.Fatalf("got nodes %v, want %v as before", after, before)
		}
	}
}

// addressHolder returns the node that holds a cluster's floating address, according to the
// neighbor table of the bridge.
func addressHolder(t *testing.T, b *box, cluster model.Cluster) model.VM {
	t.Helper()
	u, err := url.Parse(cluster.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "ip", "neighbour", "show", u.Hostname()).CombinedOutput()
	if err != nil {
		t.Fatalf("ip neighbour: %v: %s", err, out)
	}
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster.Name) {
		if strings.Contains(string(out), v.Networks[0].MACAddress) {
			return v
		}
	}
	t.Fatalf("no node has the address of %s: %s", cluster.Endpoint, out)
	return model.VM{}
}

// destroy deletes a VM directly on its host, without telling Pleiad.
func (b *box) destroy(t *testing.T, v model.VM) {
	t.Helper()
	host, name := b.instanceOf(t, v)
	b.lxc(t, host, "delete", "--force", name)
}

// instanceOf returns the host of a VM and the name of its LXD instance.
func (b *box) instanceOf(t *testing.T, v model.VM) (host int, name string) {
	t.Helper()
	for i := range 2 {
		for _, name := range strings.Fields(b.instances(t, i)) {
			if strings.Contains(name, v.Instance()) {
				return i, name
			}
		}
	}
	t.Fatalf("%s is on no host", v.Name)
	return 0, ""
}

// awaitHealthy waits until a cluster is healthy and has the given number of nodes, none of
// which has an id in without.
func (b *box) awaitHealthy(t *testing.T, cluster string, nodes int, without ...string) {
	t.Helper()
	eventually(t, "cluster "+cluster+" is healthy", 8*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", cluster)
		vms := get[[]model.VM](t, b, "cluster", "list-vms", cluster)
		ok := len(vms) == nodes && c.State == model.ClusterReady &&
			!slices.ContainsFunc(vms, func(v model.VM) bool { return slices.Contains(without, v.ID) })
		state := string(c.State)
		for _, cond := range c.Conditions {
			// The mesh needs IP_VS in the kernel, and a backup that a fault interrupted is retried minutes later.
			// Containers see the disk of this machine, and nodes of an earlier release are not up to date.
			excused := slices.Contains([]string{"RoutingMesh", model.ConditionBackedUp}, cond.Type) || cond.Reason == "DiskNearlyFull" || cond.Reason == "OlderNodes"
			excused = excused || cond.Type == model.ConditionChangesSaved && cond.Reason == "Interrupted" // until the next backup
			excused = excused || cond.Reason == "NotConverted"
			excused = excused || slices.ContainsFunc(b.excused, func(text string) bool { return strings.Contains(cond.Message, text) })
			ok = ok && (cond.Status == "True" || excused)
			state += "; " + cond.Type + "=" + cond.Status + " " + cond.Message
		}
		return ok, state
	})
}

// watchAPI polls an API server for readiness. The returned function stops it and returns the
// longest outage.
func watchAPI(t *testing.T, endpoint string) (longest func() time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan time.Duration, 1)
	go func() {
		client := &http.Client{Timeout: time.Second, Transport: &http.Transport{
			DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
		last, worst := time.Now(), time.Duration(0)
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			if resp, err := client.Get(endpoint + "/readyz"); err == nil {
				if resp.Body.Close() == nil && resp.StatusCode == http.StatusOK {
					worst, last = max(worst, time.Since(last)), time.Now()
				}
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
		}
		result <- max(worst, time.Since(last))
	}()
	t.Cleanup(cancel)
	return func() time.Duration { cancel(); return <-result }
}
