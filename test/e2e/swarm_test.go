package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// testSwarm replays a session that a user of Photon Controller published in 2015: upload an
// image, create a swarm, run a service, add a worker. It then removes a worker, which Photon
// could not do, and returns a client of the swarm "Swarm2".
func testSwarm(t *testing.T, b *box) *docker {
	enableSwarms(t, b)
	b.run(t, 5*time.Minute, "cluster", "create", "-n", "Swarm2", "-k", "Swarm", "--dns", b.ip(0, 1), "--gateway", b.ip(0, 1),
		"--netmask", "255.255.255.0", "--etcd1", b.ip(0, 55), "-s", "2", "-v", "small")
	if list := b.run(t, time.Minute, "cluster", "list"); !strings.Contains(list, "\tSwarm2\tSWARM\tREADY\t2") {
		t.Errorf("cluster list: got %q, want a READY swarm with 2 workers", list)
	}
	id := get[model.Cluster](t, b, "cluster", "show", "Swarm2").ID
	if vms := b.run(t, time.Minute, "cluster", "list_vms", id); strings.Count(vms, "STARTED") != 3 {
		t.Errorf("cluster list_vms: got %q, want 3 started VMs", vms)
	}
	d := newDocker(t, b, id)
	d.awaitNodes(t, "swarm2-manager-0", "swarm2-worker-0", "swarm2-worker-1")
	t.Run("clients need a certificate", func(t *testing.T) { testAnonymousAccess(t, d.host) })
	t.Run("nodes are unprivileged", func(t *testing.T) { testUnprivileged(t, b, id) })
	t.Run("nothing else listens", func(t *testing.T) { testOpenPorts(t, b, id) })

	d.importBusybox(t, id)
	t.Run("its overlay networks are closed", func(t *testing.T) { testSwarmFirewall(t, b, d, id) })
	d.run(t, "service", "create", "--name", "web", "--replicas", "2", "--no-resolve-image", "--stop-grace-period", "1s", "--endpoint-mode", "dnsrr",
		"--publish", "mode=host,published=8000,target=80", busyboxInDocker,
		"busybox", "sh", "-c", "busybox mkdir /www; busybox echo at your service >/www/index.html; exec busybox httpd -f -h /www")
	awaitSwarmService(t, b, 2)

	used := d.run(t, "swarm", "join-token", "--quiet", "worker")
	b.run(t, time.Minute, "cluster", "resize", id, "3", "--no-wait")
	if c := get[model.Cluster](t, b, "cluster", "show", id); c.State != model.ClusterResizing {
		t.Errorf("the cluster is %s, want RESIZING", c.State)
	}
	eventually(t, "the swarm is resized", 2*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", id)
		return c.State == model.ClusterReady, string(c.State)
	})
	d.awaitNodes(t, "swarm2-manager-0", "swarm2-worker-0", "swarm2-worker-1", "swarm2-worker-2")
	if d.run(t, "swarm", "join-token", "--quiet", "worker") == used {
		t.Error("the join token was not rotated after use")
	}
	b.run(t, 5*time.Minute, "cluster", "resize", id, "2")
	d.awaitNodes(t, "swarm2-manager-0", "swarm2-worker-0", "swarm2-worker-1")
	awaitSwarmService(t, b, 2)
	return d
}

// enableSwarms uploads the image for swarms unless the box has it, and enables their type.
func enableSwarms(t *testing.T, b *box) {
	t.Helper()
	const name = "photon-swarm-vm"
	if slices.ContainsFunc(get[[]model.Image](t, b, "image", "list"), func(i model.Image) bool { return i.Name == name }) {
		return
	}
	b.run(t, 3*time.Minute, "image", "create", b.swarmImage, "-n", name, "-i", "EAGER")
	b.run(t, time.Minute, "deployment", "enable-cluster-type", "-k", "SWARM", "-i", get[model.Image](t, b, "image", "show", name).ID)
}

// awaitSwarmService waits until the service "web" answers on this number of nodes of "Swarm2".
func awaitSwarmService(t *testing.T, b *box, want int) {
	t.Helper()
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	eventually(t, "the service answers", time.Minute, func() (bool, string) {
		var answers []string
		for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", "Swarm2") {
			if resp, err := client.Get("http://" + v.Networks[0].IPAddress + ":8000/"); err == nil {
				body, err := io.ReadAll(resp.Body)
				if errors.Join(err, resp.Body.Close()) == nil && string(body) == "at your service\n" {
					answers = append(answers, v.Name)
				}
			}
		}
		return len(answers) == want, strings.Join(answers, " ")
	})
}

// testSwarmRepair replaces a lost manager of the swarm that testSwarm has left, changes its image, and deletes it.
func testSwarmRepair(t *testing.T, b *box, d *docker) {
	id := get[model.Cluster](t, b, "cluster", "show", "Swarm2").ID
	b.run(t, 5*time.Minute, "cluster", "resize", id, "--control-plane", "3")
	vms := get[[]model.VM](t, b, "cluster", "list-vms", id)
	lost := vms[slices.IndexFunc(vms, func(v model.VM) bool { return v.Name == "swarm2-manager-0" })]
	b.destroy(t, lost)
	began := time.Now()
	eventually(t, "the Docker API answers again", time.Minute, func() (bool, string) {
		out, err := d.try(t, "node", "ls")
		return err == nil, out
	})
	t.Logf("the Docker API answered %.1f s after the first manager was gone", time.Since(began).Seconds())
	b.awaitHealthy(t, "Swarm2", 5, lost.ID)
	t.Logf("the manager was replaced after %.0f s", time.Since(began).Seconds())
	d.awaitNodes(t, "swarm2-manager-1", "swarm2-manager-2", "swarm2-manager-3", "swarm2-worker-0", "swarm2-worker-1")
	awaitSwarmService(t, b, 2)
	b.run(t, 5*time.Minute, "cluster", "resize", id, "--control-plane", "1")

	d.run(t, "service", "rm", "web") // new nodes do not have its image
	testImageChange(t, b, id, b.swarmImage)
	var names []string
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", id) {
		names = append(names, v.Name)
	}
	slices.Sort(names)
	d.awaitNodes(t, names...)
	b.run(t, 5*time.Minute, "cluster", "delete", id)
	b.run(t, time.Minute, "image", "delete", "again")
}

// testOpenPorts checks that nodes listen only on the encrypted ports of Docker's API, the
// swarm and its gossip.
func testOpenPorts(t *testing.T, b *box, cluster string) {
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		host, name := b.instanceOf(t, v)
		for line := range strings.Lines(b.lxc(t, host, "exec", name, "--", "ss", "--no-header", "--listening", "--tcp", "--numeric")) {
			address := strings.Fields(line)[3]
			if strings.HasPrefix(address, "127.") || strings.HasPrefix(address, "[::1]") {
				continue
			}
			if port := address[strings.LastIndexByte(address, ':')+1:]; !slices.Contains([]string{"2376", "2377", "7946"}, port) {
				t.Errorf("%s listens on unexpected address %s", v.Name, address)
			}
		}
	}
}

// testAnonymousAccess checks that Docker's API refuses clients without a certificate.
func testAnonymousAccess(t *testing.T, host string) {
	address := strings.TrimPrefix(host, "tcp://")
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	if resp, err := client.Get("https://" + address + "/_ping"); err == nil {
		t.Errorf("without a certificate: got %s, want a failed handshake", resp.Status)
		resp.Body.Close()
	}
	if resp, err := client.Get("http://" + address + "/_ping"); err == nil {
		if resp.StatusCode == http.StatusOK {
			t.Error("without TLS: got 200, want a refusal")
		}
		resp.Body.Close()
	}
}

// docker runs the docker client from the node image against a swarm.
type docker struct {
	b    *box
	path string
	host string
	env  []string
	// login is the command that fetches a current client certificate.
	login []string
}

func newDocker(t *testing.T, b *box, cluster string) *docker {
	t.Helper()
	d := &docker{b: b, path: filepath.Join(t.TempDir(), "docker")}
	f, err := os.Open(b.swarmImage)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	image, err := archive.Open(f)
	if err != nil {
		t.Fatal(err)
	}
	rootfs, ok := image.Manifest().Payload(archive.LXDSquashfs)
	if !ok {
		t.Fatalf("%s has no %s", b.swarmImage, archive.LXDSquashfs)
	}
	dir := t.TempDir()
	if err := image.Extract(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	program, err := exec.CommandContext(t.Context(), "unsquashfs", "-cat", filepath.Join(dir, rootfs.Path), "usr/bin/docker").Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(d.path, program, 0o755); err != nil {
		t.Fatal(err)
	}
	d.login = []string{"cluster", "docker-env", cluster, "--dir", filepath.Join(t.TempDir(), "certs")}
	for line := range strings.Lines(b.run(t, time.Minute, d.login...)) {
		setting := strings.ReplaceAll(strings.TrimPrefix(strings.TrimSpace(line), "export "), "'", "")
		d.env = append(d.env, setting)
		if name, value, _ := strings.Cut(setting, "="); name == "DOCKER_HOST" {
			d.host = value
		}
	}
	return d
}

func (d *docker) try(t *testing.T, args ...string) (string, error) {
	t.Helper()
	d.b.run(t, time.Minute, d.login...)
	timeout := 2 * time.Minute
	if args[0] == "node" {
		timeout = 5 * time.Second
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, d.path, args...)
	cmd.Env = append(os.Environ(), d.env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (d *docker) run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := d.try(t, args...)
	if err != nil {
		t.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, tail([]byte(out), 2000))
	}
	return out
}

// awaitNodes waits until a swarm has exactly these nodes, all Ready.
func (d *docker) awaitNodes(t *testing.T, want ...string) {
	t.Helper()
	eventually(t, "the swarm has its nodes", 30*time.Second, func() (bool, string) {
		out, err := d.try(t, "node", "ls", "--format", "{{.Hostname}} {{.Status}}")
		lines := strings.Split(strings.TrimSpace(out), "\n")
		slices.Sort(lines)
		return err == nil && strings.Join(lines, "\n") == strings.Join(want, " Ready\n")+" Ready", out
	})
}

// packBusybox is a script that writes a tar of a node's busybox and its libraries.
const packBusybox = `cd / && tar -ch $(ldd usr/bin/busybox | grep -o '/lib[^ ]*' | cut -c2-) usr/bin/busybox`

// busyboxInDocker is the name of the image that importBusybox creates.
const busyboxInDocker = "busybox:here"

// importBusybox builds an image from the busybox on each node, because there is no registry.
func (d *docker) importBusybox(t *testing.T, cluster string) {
	t.Helper()
	for _, v := range get[[]model.VM](t, d.b, "cluster", "list-vms", cluster) {
		host, name := d.b.instanceOf(t, v)
		d.b.lxc(t, host, "exec", name, "--", "sh", "-c", packBusybox+" | docker import - "+busyboxInDocker)
	}
}
