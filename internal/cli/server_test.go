package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

// The objects of the test server have these ids.
const (
	testToken    = "test-token"
	deploymentID = "00000000-0000-4000-8000-000000000001"
	tenantID     = "00000000-0000-4000-8000-000000000011"
	ticketID     = "00000000-0000-4000-8000-000000000021"
	projectID    = "00000000-0000-4000-8000-000000000031"
	hostID       = "00000000-0000-4000-8000-000000000041"
	imageID      = "00000000-0000-4000-8000-000000000051"
	subnetID     = "00000000-0000-4000-8000-000000000061"
	clusterID    = "00000000-0000-4000-8000-000000000071"
	masterID     = "00000000-0000-4000-8000-000000000081"
	workerID     = "00000000-0000-4000-8000-000000000082"
	diskID       = "00000000-0000-4000-8000-000000000084"
	orphanID     = "00000000-0000-4000-8000-000000000085"
	replicaID    = "00000000-0000-4000-8000-000000000086"
	goneID       = "00000000-0000-4000-8000-000000000087"
	heldID       = "00000000-0000-4000-8000-000000000088"
	taskID       = "00000000-0000-4000-8000-000000000091"
)

// memSource is an api.Source in memory.
type memSource[T any] struct {
	mu    sync.Mutex
	items []*T
	id    func(*T) string
}

func newMemSource[T any](id func(*T) string, items ...T) *memSource[T] {
	s := &memSource[T]{id: id}
	for i := range items {
		s.put(items[i])
	}
	return s
}

func (s *memSource[T]) put(v T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items = append(s.items, &v)
	slices.SortFunc(s.items, func(a, b *T) int { return cmp.Compare(s.id(a), s.id(b)) })
}

func (s *memSource[T]) Get(_ context.Context, id string) (*T, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.items {
		if s.id(v) == id {
			return v, nil
		}
	}
	return nil, api.ErrNotFound
}

func (s *memSource[T]) List(_ context.Context, q api.Query) ([]*T, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []*T
	for _, v := range s.items {
		if s.id(v) > q.After && len(found) < q.Limit {
			found = append(found, v)
		}
	}
	return found, nil
}

func (s *memSource[T]) Count(context.Context) (int, error) { return len(s.items), nil }

func (s *memSource[T]) Indexed(string) bool { return false }

func meta(id, name string) model.Meta { return model.Meta{ID: id, Name: name} }

// testServer serves the real API with fake operations.
type testServer struct {
	url, fingerprint string
	tenants          *memSource[model.Tenant]
	hosts            *memSource[model.Host]
	zones            *memSource[model.Zone]
	flavors          *memSource[model.Flavor]
	clusters         *memSource[model.Cluster]
	disks            *memSource[model.Disk]
	tasks            *memSource[model.Task]
	replicas         *memSource[model.Replica]
	deployments      *memSource[model.Deployment]

	requests *recorder
	backups  *fakeBackups
	kinds    *fakeKinds
}

// newTestServer returns a server that runs until the test ends.
func newTestServer(t *testing.T) *testServer {
	t.Helper()
	s := &testServer{
		disks: newMemSource(func(v *model.Disk) string { return v.ID }, model.Disk{
			Meta: meta(diskID, "data"), State: model.DiskDetached, Flavor: "ssd", CapacityGB: 20, ProjectID: projectID,
			Host: "100.64.7.11:8443", Datastore: "default"}),
		requests: &recorder{},
		kinds:    &fakeKinds{},
		backups: &fakeBackups{
			backup: demoBackup,
			sealKeys: model.SealKeys{InUse: "11111111", Wanted: "22222222", Pending: []string{"node-2:417"}, Keys: []model.SealKey{
				{ID: "11111111", Values: 412, InFile: true}, {ID: "22222222", InFile: true}, {ID: "00000000", InFile: true}}},
		},
		deployments: newMemSource(func(v *model.Deployment) string { return v.ID }, model.Deployment{Meta: meta(deploymentID, ""), State: model.StateReady}),
		tenants:     newMemSource(func(v *model.Tenant) string { return v.ID }, model.Tenant{Meta: meta(tenantID, "acme")}),
		hosts: newMemSource(func(v *model.Host) string { return v.ID }, model.Host{
			Meta: meta(hostID, ""), Address: "unix:/run/lxd.socket", Driver: "lxd", UsageTags: []string{"CLOUD"}, State: model.HostReady}),
		zones:   newMemSource(func(v *model.Zone) string { return v.ID }),
		flavors: newMemSource(func(v *model.Flavor) string { return v.ID }),
		clusters: newMemSource(func(v *model.Cluster) string { return v.ID }, model.Cluster{
			Meta: meta(clusterID, "demo"), Type: model.Kubernetes, State: model.ClusterReady, ProjectID: projectID,
			Version: "v1.37.1", ControlPlane: model.NodeGroup{Count: 1}, WorkerCount: 1, Pools: testPools, Endpoint: "https://100.64.10.20:6443",
			Conditions: []model.Condition{{Type: "Ready", Status: "True", Message: "all 2 nodes are Ready"}},
		}),
		tasks: newMemSource(func(v *model.Task) string { return v.ID }, createTask("demo")[2]),
		replicas: newMemSource(func(v *model.Replica) string { return v.ID }, model.Replica{
			Meta: meta(replicaID, "one:9443"), State: model.ReplicaReady, Endpoints: []string{"https://100.64.7.1:9443"},
			Shards: []int{0, 7}, StartedTime: 1_800_000_000_000, Version: "v1"}, model.Replica{
			Meta: meta(goneID, "two:9443"), State: model.ReplicaGone, Endpoints: []string{"https://100.64.7.2:9443"},
			StartedTime: 1_800_000_000_000, LastSeenTime: 1_800_000_100_000, Version: "v1"}),
	}
	authority, err := pki.NewAuthority("Pleiad CA", time.Hour, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.Issue(pki.Leaf{CommonName: "pleiad", IPs: []netip.Addr{netip.MustParseAddr("127.0.0.1")}, Server: true}, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(append(pair.Certificate, authority.Certificate()...), pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	ts := httptest.NewUnstartedServer(withoutPreviews(s.kinds.hideRoutes(api.New(s.config()))))
	ts.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	ts.Config.ErrorLog = log.New(io.Discard, "", 0) // some tests cause failed handshakes
	ts.StartTLS()
	t.Cleanup(ts.Close)
	s.url, s.fingerprint = ts.URL, authority.Fingerprint()
	return s
}

// withoutPreviews answers like v0.6.0, because a preview needs a controller. The tests in test/files have one.
func withoutPreviews(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/previews" {
			r.URL.Path += "-is-unknown"
		}
		api.ServeHTTP(w, r)
	})
}

// config returns a fake for each service. A fake that implements only part of its service
// embeds the nil interface, so an unexpected call panics.
func (s *testServer) config() api.Config {
	ids := &idSequence{}
	return api.Config{
		Services: api.Services{
			ClusterBackups:  struct{ api.ClusterBackups }{},
			Protection:      noDefaultProtection{},
			ChangeLogs:      struct{ api.ChangeLogs }{},
			Buckets:         struct{ api.Buckets }{},
			Tenants:         &fakeTenants{ids: ids, tenants: s.tenants},
			ResourceTickets: &fakeResourceTickets{ids: ids},
			Projects:        &fakeProjects{ids: ids},
			Roles:           &fakeRoles{ids: ids},
			Flavors:         &fakeFlavors{ids: ids, flavors: s.flavors},
			Images:          &fakeImages{ids: ids, requests: s.requests},
			Zones:           &fakeZones{ids: ids},
			Pools:           fakePools{},
			WarmPools:       fakePools{},
			ClusterActions:  fakeOperations{},
			ClusterLogins:   fakeOperations{},
			Upgrades:        fakeUpgrades{},
			SBOMs:           fakeUpgrades{},
			Hosts:           &fakeHosts{ids: ids, requests: s.requests},
			Orphans:         &fakeOrphans{},
			Trials:          struct{ api.Trials }{},
			Machines:        struct{ api.Machines }{}, // package server tests these commands
			Subnets:         &fakeSubnets{ids: ids, requests: s.requests},
			Deployments:     &fakeDeployments{ids: ids, deployments: s.deployments},
			Clusters:        &fakeClusters{ids: ids, requests: s.requests, clusters: s.clusters, tasks: s.tasks, kinds: s.kinds},
			ClusterTypes:    s.kinds,
			VMs:             &fakeVMs{ids: ids, requests: s.requests},
			Disks:           &fakeDisks{ids: ids, requests: s.requests},
			Tasks:           &fakeTasks{},
			DataBackups:     struct{ api.DataBackups }{},
			DataRestores:    struct{ api.DataRestores }{},
			Repositories:    struct{ api.Repositories }{},
			Deleted:         struct{ api.Deleted }{}, // package files tests these commands
			Webhooks:        struct{ api.Webhooks }{},
			Volumes:         struct{ api.Volumes }{},
			Accounts:        struct{ api.Accounts }{},
			Authority:       struct{ api.Authority }{},
		},
		Authenticator: &fakeAuthenticator{},
		Backups:       s.backups,
		Nodes:         struct{ api.Nodes }{},
		Status:        fakeStatus,
		Overrides:     s.sources(),
		Info: model.Info{
			BaseVersion: "0.1", FullVersion: "0.1.0", GitCommitHash: "abc", NetworkType: "PHYSICAL",
			Drivers: []string{"lxd", "mainframe"}, ClusterTypes: []string{"BATCH", "KUBERNETES"},
			DriverSettings: map[string][]model.HostSetting{"mainframe": mainframeSettings},
		},
		Auth: model.AuthInfo{Enabled: true},
	}
}

func (s *testServer) sources() []api.Override {
	nodes := []model.VM{
		{Meta: meta(masterID, "demo-master-0"), State: model.VMStarted, ProjectID: projectID, ClusterID: clusterID, HostID: hostID, Role: "master",
			Networks: []model.VMNetwork{{Network: "br0", MACAddress: "00:16:3e:00:00:01", IPAddress: "100.64.10.20"}}},
		{Meta: meta(workerID, "demo-worker-0"), State: model.VMStarted, ProjectID: projectID, ClusterID: clusterID, HostID: hostID, Role: "worker", Pool: "workers",
			Networks: []model.VMNetwork{{Network: "br0", MACAddress: "00:16:3e:00:00:02", IPAddress: "100.64.10.21"}}},
	}
	limits := []model.QuotaLineItem{{Key: "vm.memory", Value: 64, Unit: "GB"}, {Key: "vm.cpu", Value: 32, Unit: "COUNT"}}
	return []api.Override{
		api.ReadFrom(s.tenants), api.ReadFrom(s.flavors), api.ReadFrom(s.clusters), api.ReadFrom(s.tasks), api.ReadFrom(s.replicas),
		api.ReadFrom(newMemSource(func(v *model.ResourceTicket) string { return v.ID }, model.ResourceTicket{
			Meta: meta(ticketID, "gold"), TenantID: tenantID, Limits: limits,
			Usage: []model.QuotaLineItem{{Key: "vm.memory", Value: 16, Unit: "GB"}}})),
		api.ReadFrom(newMemSource(func(v *model.Project) string { return v.ID }, model.Project{
			Meta: meta(projectID, "web"), TenantID: tenantID,
			ResourceTicket: model.ProjectTicket{TenantTicketID: ticketID, TenantTicketName: "gold", Limits: limits}})),
		api.ReadFrom(newMemSource(func(v *model.Image) string { return v.ID }, model.Image{
			Meta: meta(imageID, "kubernetes-v1.37.1"), State: model.StateReady, Size: 1 << 20, ReplicationType: "EAGER", ReplicationProgress: "100%",
			Node: &model.NodeImage{ClusterType: "KUBERNETES", Version: "v1.37.1", Architecture: "amd64"}})),
		api.ReadFrom(s.zones),
		api.ReadFrom(newMemSource(func(v *model.TokenRecord) string { return v.ID })),
		api.ReadFrom(newMemSource(func(v *model.User) string { return v.ID }, model.User{Meta: meta("1", "ada")}, model.User{Meta: meta("2", "nora")})),
		api.ReadFrom(newMemSource(func(v *model.ClusterBackup) string { return v.ID })),
		api.ReadFrom(newMemSource(func(v *model.WarmPool) string { return v.ID }, testWarmPool)),
		api.ReadFrom(s.hosts),
		api.ReadFrom(newMemSource(func(v *model.Machine) string { return v.ID })),
		api.ReadFrom(newMemSource(func(v *model.Datastore) string { return v.ID })),
		api.ReadFrom(newMemSource(func(v *model.Orphan) string { return v.ID }, model.Orphan{
			Meta: meta(orphanID, "demo-worker-0"), HostID: hostID, Host: "100.64.7.12:8443", Cause: model.OrphanNotDeleted,
			Since: 1_800_000_000_000, RemoveAfter: 1_800_000_000_000,
			Error: model.Errorf(model.CodeHostUnreachable, "host 100.64.7.12:8443 does not answer")}, model.Orphan{
			Meta: meta(heldID, "new-worker-0"), HostID: hostID, Host: "100.64.7.12:8443", Cause: model.OrphanUnknown,
			Since: 1_800_000_000_000, RemoveAfter: 1_800_000_600_000, Held: true})),
		api.ReadFrom(newMemSource(func(v *model.Subnet) string { return v.ID }, model.Subnet{
			Meta: meta(subnetID, "nodes"), State: model.StateReady, PortGroups: model.PortGroups{Names: []string{"br0"}}, CIDR: "100.64.10.0/24"})),
		api.ReadFrom(s.deployments),
		api.ReadFrom(newMemSource(func(v *model.VM) string { return v.ID }, nodes...)),
		api.ReadFrom(s.disks),
	}
}

func doneTask(operation, kind, id string) *model.Task {
	return &model.Task{ID: taskID, Operation: operation, State: model.TaskCompleted,
		Entity: model.Entity{ID: id, Kind: kind}, QueuedTime: 1000, StartedTime: 1000, EndTime: 1200}
}

// idSequence generates predictable ids for new objects.
type idSequence struct{ n atomic.Int64 }

func (s *idSequence) next() string {
	return fmt.Sprintf("00000000-0000-4000-8000-%012d", 900+s.n.Add(1))
}

// recorder keeps the last request that a fake recorded.
type recorder struct {
	mu      sync.Mutex
	request any
}

func (r *recorder) record(request any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.request = request
}

// lastRequest returns the last recorded request, and fails the test if it is not a T.
func lastRequest[T any](t *testing.T, r *recorder) T {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	request, ok := r.request.(T)
	if !ok {
		t.Fatalf("got request %#v, want a %T", r.request, request)
	}
	return request
}
