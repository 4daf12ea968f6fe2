package faults

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
	"github.com/pleiad/pleiad/test/simhosts"
)

const (
	servers  = 3
	hosts    = 4
	hostGB   = 8
	masterGB = 2 // memory of a master; a worker has 1 GB
	// waitTimeout limits every wait.
	waitTimeout = 90 * time.Second
	// createDelay is the time that a host takes to create a VM.
	createDelay = 150 * time.Millisecond
)

// installation has three servers, three etcd members and simulated hosts.
type installation struct {
	t           *testing.T
	etcd        []*process
	servers     []*serverProcess
	fleet       *sim.Fleet
	token       string
	fingerprint string

	image, project, deployment string // ids
}

// serverProcess is a server with its network links.
type serverProcess struct {
	*process
	url   string
	links map[network]*link
}

func (s *serverProcess) disconnect(n network) { s.links[n].disconnect() }
func (s *serverProcess) reconnect(n network)  { s.links[n].reconnect() }

// install starts an installation that is ready to create clusters.
func install(t *testing.T) *installation {
	t.Helper()
	in := &installation{t: t, fleet: sim.New()}
	_, nodes := newAgents()
	in.fleet.Agent = nodes.Run
	in.fleet.Hook = func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if c.Op == "CreateVM" && m == sim.Before {
			select {
			case <-time.After(createDelay):
			case <-ctx.Done():
			}
		}
		return nil
	}
	t.Cleanup(in.fleet.Close)
	for i := range hosts {
		in.fleet.AddHost(fmt.Sprintf("h%d", i), sim.DefaultFacts(512, hostGB<<30, 1<<50))
	}
	createNetworks(t)
	hostsURL := serveHosts(t, in.fleet)
	in.etcd = startEtcd(t)
	level := os.Getenv("PLEIAD_TEST_LOG")
	if level == "" {
		level = "ERROR"
	}
	root := t.TempDir()
	for i := range servers {
		s := &serverProcess{process: &process{t: t}}
		var address string
		s.namespace, address, s.links = createNamespace(t, i)
		r := &replica{
			Dir: filepath.Join(root, fmt.Sprint("server-", i)), SealKey: filepath.Join(root, "seal.key"), Listen: address + ":9443",
			Hosts: hostsURL, Log: level,
		}
		for _, m := range in.etcd {
			r.Etcd = append(r.Etcd, m.role.Etcd.Client)
		}
		s.role = role{Server: r}
		s.url = "https://" + r.Listen
		in.servers = append(in.servers, s)
		t.Cleanup(func() { _ = s.kill(syscall.SIGKILL) })
		_, in.fingerprint, _ = strings.Cut(s.start(), " ") // in sequence, because the first creates the sealing key
	}
	token, err := os.ReadFile(filepath.Join(root, "server-0", "admin.token"))
	if err != nil {
		t.Fatal(err)
	}
	in.token = strings.TrimSpace(string(token))
	in.setUp()
	return in
}

// client returns a client for all servers that starts with the given one.
func (in *installation) client(first int) *client.Client {
	in.t.Helper()
	var urls []string
	for i := range servers {
		urls = append(urls, in.servers[(first+i)%servers].url)
	}
	return in.clientFor(urls...)
}

func (in *installation) clientFor(urls ...string) *client.Client {
	in.t.Helper()
	c, err := client.New(client.Options{Endpoints: urls, Token: in.token, CAFingerprint: in.fingerprint})
	if err != nil {
		in.t.Fatal(err)
	}
	in.t.Cleanup(c.Close)
	return c
}

// serveHosts serves the fleet on the host network.
func serveHosts(t *testing.T, fleet *sim.Fleet) (url string) {
	t.Helper()
	s := httptest.NewUnstartedServer(simhosts.Handler(fleet))
	l, err := net.Listen("tcp", toHosts.address+":0")
	if err != nil {
		t.Fatal(err)
	}
	_ = s.Listener.Close()
	s.Listener = l
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

func (in *installation) setUp() {
	in.t.Helper()
	ctx, cancel := context.WithTimeout(in.t.Context(), waitTimeout)
	defer cancel()
	c := in.client(0)
	wait := func(task *types.Task, err error) string {
		in.t.Helper()
		if err == nil {
			task, err = c.Tasks.Wait(ctx, task.ID, nil)
		}
		if err != nil {
			in.t.Fatal(err)
		}
		return task.Entity.ID
	}
	deployments, err := c.Deployments.List(ctx)
	if err != nil {
		in.t.Fatal(err)
	}
	in.deployment = deployments[0].ID
	for i := range hosts {
		wait(c.Hosts.Create(ctx, in.deployment, types.HostCreateSpec{Address: fmt.Sprintf("h%d", i), Driver: "sim", UsageTags: []string{types.UsageCloud}}))
	}
	// With ON_DEMAND, each host gets the image from its shard owner.
	in.image = wait(c.Images.Create(ctx, "k8s-node", "ON_DEMAND", bytes.NewReader(archivetest.Kubernetes(in.t, []byte("root file system")))))
	for name, gb := range map[string]float64{nodespec.DefaultMasterFlavor: masterGB, nodespec.DefaultOtherFlavor: 1} {
		wait(c.Flavors.Create(ctx, types.FlavorCreateSpec{Name: name, Kind: types.FlavorVM, Cost: []types.QuotaLineItem{
			{Key: "vm.cpu", Value: 1, Unit: types.UnitCount}, {Key: "vm.memory", Value: gb, Unit: types.UnitGB}}}))
	}
	wait(c.Flavors.Create(ctx, types.FlavorCreateSpec{Name: nodespec.DefaultDiskFlavor, Kind: types.FlavorEphemeralDisk,
		Cost: []types.QuotaLineItem{{Key: "ephemeral-disk.cost", Value: 1, Unit: types.UnitCount}}}))
	wait(c.Deployments.EnableClusterType(ctx, in.deployment, types.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: in.image}))
	wait(c.Subnets.Create(ctx, types.SubnetCreateSpec{Name: "net", PortGroups: types.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.64.0.0/18", Gateway: "100.64.0.1", DNS: []string{"100.64.0.2"}}))
	// The quota exceeds the hosts' capacity, so that capacity runs out first.
	limits := []types.QuotaLineItem{{Key: "vm.memory", Value: hosts*hostGB + masterGB, Unit: types.UnitGB}}
	tenant := wait(c.Tenants.Create(ctx, types.TenantCreateSpec{Name: "acme"}))
	wait(c.ResourceTickets.Create(ctx, tenant, types.ResourceTicketCreateSpec{Name: "gold", Limits: limits}))
	in.project = wait(c.Projects.Create(ctx, tenant, types.ProjectCreateSpec{Name: "web",
		ResourceTicket: types.ResourceTicketReservation{Name: "gold", Limits: limits}}))
}

// poll waits until condition returns true.
func (in *installation) poll(what string, condition func(context.Context) bool) {
	in.t.Helper()
	ctx, cancel := context.WithTimeout(in.t.Context(), waitTimeout)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for !condition(ctx) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			in.t.Fatalf("timed out after %s waiting for %s", waitTimeout, what)
		}
	}
}

// waitForShardOwners waits until every server is ready and owns a shard, and every shard has
// exactly one owner.
func (in *installation) waitForShardOwners() {
	in.t.Helper()
	c := in.client(0)
	in.poll("all servers to own shards", func(ctx context.Context) bool {
		all, err := c.Replicas.List(ctx)
		if err != nil || len(all) != servers {
			return false
		}
		var owned []int
		for _, r := range all {
			if r.State != types.ReplicaReady || len(r.Shards) == 0 {
				return false
			}
			owned = append(owned, r.Shards...)
		}
		slices.Sort(owned)
		return len(owned) == 16 && len(slices.Compact(owned)) == 16
	})
}

// waitUntilServing waits until s answers requests.
func (in *installation) waitUntilServing(s *serverProcess) {
	in.t.Helper()
	c := in.clientFor(s.url)
	in.poll("a response from "+s.url, func(ctx context.Context) bool {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		_, err := c.System.Version(ctx)
		return err == nil
	})
}
