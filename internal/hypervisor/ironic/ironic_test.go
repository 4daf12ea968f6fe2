package ironic

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// These tests cover the faults that a real Ironic does not produce on demand. test/ironic has the others.

const vmID = "0195f7a2-7d3c-7000-8000-000000000001"

// faulty is an Ironic with one machine that has a VM. Its function change answers each request that is not a GET.
type faulty struct {
	mu       sync.Mutex
	node     nodes.Node
	requests []string
	change   func(n *nodes.Node, count int) (status int)
}

func (f *faulty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-OpenStack-Ironic-API-Maximum-Version", "1.82")
	var answer any = f.node
	switch {
	case r.Method != http.MethodGet:
		var body struct{ Target string }
		_ = json.NewDecoder(r.Body).Decode(&body)
		f.requests = append(f.requests, body.Target)
		w.WriteHeader(f.change(&f.node, len(f.requests)))
		answer = map[string]string{"error_message": `{"faultstring": "no way"}`}
	case r.URL.Query().Has("marker"):
		answer = map[string]any{"nodes": []nodes.Node{f.node}}
	case r.URL.Path == "/v1/nodes": // behind a proxy, the link has another address
		answer = map[string]any{"nodes": []nodes.Node{{UUID: "first"}}, "next": "http://ironic.invalid/v1/nodes?marker=first"}
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func (f *faulty) connect(t *testing.T, state nodes.ProvisionState) hypervisor.Driver {
	t.Helper()
	f.node = nodes.Node{
		UUID: "second", Name: "metal", ResourceClass: "pleiad", InstanceUUID: vmID, ProvisionState: string(state), PowerState: "power on",
		Extra: map[string]any{markKey: mark{ID: vmID}},
	}
	server := httptest.NewTLSServer(f)
	t.Cleanup(server.Close)
	d, _, err := Connector{}.Connect(t.Context(), hypervisor.Target{
		Address: server.Listener.Addr().String(), Fingerprint: pki.Fingerprint(server.Certificate().Raw),
		Username: "pleiad", Password: "secret", Metadata: map[string]string{classSetting.Key: "pleiad"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

func TestFaults(t *testing.T) {
	start := func(ctx context.Context, d hypervisor.Driver) error { return d.StartVM(ctx, vmID) }
	stop := func(ctx context.Context, d hypervisor.Driver) error { return d.StopVM(ctx, vmID, 30) }
	remove := func(ctx context.Context, d hypervisor.Driver) error { return d.DeleteVM(ctx, vmID) }
	for name, c := range map[string]struct {
		state          nodes.ProvisionState
		call           func(context.Context, hypervisor.Driver) error
		change         func(n *nodes.Node, count int) int
		requests, want string
	}{
		"a locked and overloaded Ironic is asked again": {nodes.Available, start, func(n *nodes.Node, count int) int {
			if count == 4 {
				n.ProvisionState = string(nodes.Active)
			}
			return []int{409, 503, 429, 202}[count-1]
		}, "active,active,active,active", "<nil>"},
		"a failed deployment is tried once more, and its cause reported": {nodes.DeployFail, start, func(n *nodes.Node, _ int) int {
			n.LastError = "no disk\nwas found"
			return 202
		}, "active", "could not deploy machine metal: no disk was found"},
		"another server deploys first": {nodes.Available, start, func(n *nodes.Node, _ int) int {
			n.ProvisionState = string(nodes.Active)
			return 400
		}, "active", "<nil>"},
		"a refusal has Ironic's words": {nodes.Available, start, func(*nodes.Node, int) int { return 400 }, "active", ": no way"},
		"a missing permission":         {nodes.Active, remove, func(*nodes.Node, int) int { return 403 }, "deleted", "HostUnauthorized"},
		"a machine that cannot shut down is powered off": {nodes.Active, stop, func(n *nodes.Node, count int) int {
			if count == 1 {
				return 400
			}
			n.PowerState = "power off"
			return 202
		}, "soft power off,power off", "<nil>"},
		"an old power state does not count as stopped": {nodes.Active, stop, func(n *nodes.Node, _ int) int {
			n.PowerState, n.LastError = "power off", "IPMI call failed"
			return 202
		}, "soft power off,power off", "could not power off machine metal: IPMI call failed"},
		"a machine that may still run is not deleted": {nodes.Active, remove, func(n *nodes.Node, _ int) int {
			n.ProvisionState, n.InstanceUUID, n.LastError = string(nodes.Error), "", "IPMI call failed"
			return 202
		}, "deleted", "could not undeploy machine metal: IPMI call failed"},
		"deleting does not wait for the cleaning": {nodes.DeployWait, remove, func(n *nodes.Node, _ int) int {
			n.ProvisionState, n.InstanceUUID = string(nodes.CleanWait), ""
			return 202
		}, "deleted", "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &faulty{change: c.change}
			got := fmt.Sprint(c.call(t.Context(), f.connect(t, c.state)))
			if requests := strings.Join(f.requests, ","); requests != c.requests || !strings.Contains(got, c.want) {
				t.Errorf("got the requests %q and the result %s, want %q and %q", requests, got, c.requests, c.want)
			}
		})
	}
}

func TestMachinesThatCount(t *testing.T) {
	const size = "4cpu-8192mb-100gb"
	in := func(state nodes.ProvisionState, instance string) machine {
		properties := map[string]any{"cpus": "4", "memory_mb": 8192.0, "local_gb": 100.0}
		return machine{
			Node: nodes.Node{ProvisionState: string(state), InstanceUUID: instance, Properties: properties},
			mark: mark{ID: vmID, Size: size}, cards: []card{{"boot", "aa"}, {"data", "bb"}, {"data", "cc"}},
		}
	}
	free, ours, foreign, cleaning := in(nodes.Available, ""), in(nodes.Active, vmID), in(nodes.Active, ""), in(nodes.CleanWait, "")
	ours.cards = ours.cards[1:]
	f := factsOf([]machine{free, ours, foreign, cleaning})
	const want = "2 [data] [Ironic is cleaning 1 machine 1 machine cannot be used; 'pleiad host check HOST' says why]"
	if got := fmt.Sprint(f.Sizes[0].Count, f.Networks, f.Notes); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if wired, _ := free.wire([]model.VMNetwork{{Network: "data"}, {Network: "data"}}); wired[0].MACAddress+wired[1].MACAddress != "bbcc" {
		t.Errorf("got %v, want the two cards in the network", wired)
	}
	for final, all := range map[bool][]machine{true: {ours, foreign}, false: {ours, cleaning}} {
		_, err := new(Driver).choose(all, hypervisor.VMSpec{Size: size})
		if code := model.AsError(err).Code; (code == model.CodeInsufficientCapacity) != final {
			t.Errorf("got %v, want a final refusal only if no machine is being cleaned", err)
		}
	}
}
