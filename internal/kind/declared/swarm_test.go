package declared

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

func TestValidate(t *testing.T) {
	tests := []struct {
		name   string
		change func(*model.Cluster, *model.NodeImage)
		code   model.Code
		says   string
	}{
		{name: "default spec"},
		{name: "no workers", change: func(c *model.Cluster, _ *model.NodeImage) { workers(c, 0) }},
		{name: "maximum number of workers", change: func(c *model.Cluster, _ *model.NodeImage) { workers(c, 1000) }},
		{name: "no managers", change: managers(0), code: model.CodeInvalidEntity, says: "must have 1, 3 or 5 nodes of the role manager (was 0)"},
		{name: "two managers", change: managers(2), code: model.CodeInvalidEntity, says: "even number"},
		{name: "seven managers", change: managers(7), code: model.CodeInvalidEntity, says: "was 7"},
		{name: "three managers", change: managers(3)},
		{name: "five managers", change: managers(5)},
		{name: "1,001 workers", change: func(c *model.Cluster, _ *model.NodeImage) { workers(c, 1001) },
			code: model.CodeInvalidEntity, says: "workerCount must be 0 to 1000 (was 1001)"},
		{name: "pool with the name of a role", change: func(c *model.Cluster, _ *model.NodeImage) { c.Pools[0].Name = "manager" },
			code: model.CodeInvalidEntity, says: `a pool cannot be named "manager"`},
		{name: "numbers of managers", change: func(c *model.Cluster, _ *model.NodeImage) { c.ControlPlane.Numbers = []int{3, 4} },
			code: model.CodeInvalidEntity, says: "numbers of the control plane"},
		{name: "a range of services", change: func(c *model.Cluster, _ *model.NodeImage) { c.ServiceCIDR = "10.96.0.0/12" },
			code: model.CodeUnsupported, says: "serviceCidr"},
		{name: "another version", change: func(c *model.Cluster, _ *model.NodeImage) { c.Version = "v1.0.0" },
			code: model.CodeInvalidEntity, says: `version "v1.0.0" is not in the image, which has v9.8.7`},
		{name: "another kind's image", change: func(_ *model.Cluster, i *model.NodeImage) { i.ClusterType = "KUBERNETES" },
			code: model.CodeInvalidImageState, says: "not a node image for SWARM"},
		{name: "no range", change: pool("ten"), code: model.CodeInvalidNetworkConfig, says: `such as 10.244.0.0/16, of /8 to /24: each overlay network uses a /24 of it (was "ten")`},
		{name: "IPv6", change: pool("fd00::/16"), code: model.CodeInvalidNetworkConfig, says: "IPv4"},
		{name: "bits after the prefix", change: pool("10.244.1.0/16"), code: model.CodeInvalidNetworkConfig, says: "10.244.1.0/16"},
		{name: "range too small", change: pool("10.244.0.0/25"), code: model.CodeInvalidNetworkConfig, says: "/24"},
		{name: "the smallest range", change: pool("10.244.0.0/24")},
		{name: "the whole address space", change: pool("0.0.0.0/0"), code: model.CodeInvalidNetworkConfig, says: "/8 to /24"},
		{name: "the largest range", change: pool("10.0.0.0/8")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 2})
			if tt.change != nil {
				tt.change(w.View.Cluster, w.View.Image)
			}
			err := swarm.Validate(w.View.Cluster, w.View.Image)
			if tt.code == "" {
				if err != nil {
					t.Fatal(err)
				}
				return
			}
			if !errors.Is(err, model.ErrorOf(tt.code)) || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("got %v, want %s with %q", err, tt.code, tt.says)
			}
		})
	}
	if err := swarm.Validate(newWorld(t, &model.Cluster{}).View.Cluster, nil); !errors.Is(err, model.ErrorOf(model.CodeInvalidImageState)) {
		t.Errorf("without an image: got %v, want InvalidImageState", err)
	}
}

func workers(c *model.Cluster, n int) { c.WorkerCount, c.Pools[0].Count = n, n }

func managers(n int) func(*model.Cluster, *model.NodeImage) {
	return func(c *model.Cluster, _ *model.NodeImage) { c.ControlPlane.Count = n }
}

func pool(cidr string) func(*model.Cluster, *model.NodeImage) {
	return func(c *model.Cluster, _ *model.NodeImage) { c.PodCIDR = cidr }
}

func TestDefault(t *testing.T) {
	c := &model.Cluster{Meta: model.Meta{Name: "Demo"}, WorkerCount: 2}
	swarm.Default(c)
	if c.ControlPlane.Count != 1 || c.ControlPlane.Flavor != "cluster-master-vm" || c.Pools[0].Flavor != "cluster-other-vm" ||
		c.PodCIDR != "10.244.0.0/16" || c.ServiceCIDR != "" {
		t.Errorf("got spec %+v", c)
	}
	var names []string
	for _, n := range swarm.Nodes(c) {
		names = append(names, n.Name+" "+n.Role)
	}
	if want := []string{"demo-manager-0 manager", "demo-worker-0 worker", "demo-worker-1 worker"}; !reflect.DeepEqual(names, want) {
		t.Errorf("got nodes %v, want %v", names, want)
	}
	if a := swarm.Addresses(c); len(a) != 1 || a[0] != kind.EndpointAddress {
		t.Errorf("got addresses %v", a)
	}
	// Default must not change specified fields.
	c = &model.Cluster{PodCIDR: "10.3.0.0/16", ControlPlane: model.NodeGroup{Count: 3, Flavor: "big"}}
	if swarm.Default(c); c.PodCIDR != "10.3.0.0/16" || c.ControlPlane.Count != 3 || c.ControlPlane.Flavor != "big" {
		t.Errorf("got spec %+v", c)
	}
}

func TestSteps(t *testing.T) {
	c := &model.Cluster{State: model.ClusterCreating}
	for _, op := range append(swarm.Steps(c), swarm.Removal(c)...) {
		if d := newWorld(t, &model.Cluster{}).Decide(); d.Progress[op].State == "" {
			t.Errorf("a decision has no progress for %s", op)
		}
	}
	if c.State = model.ClusterResizing; len(swarm.Steps(c)) != 2 {
		t.Error("a resize must have 2 steps and not create the swarm again")
	}
}

func TestAccess(t *testing.T) {
	w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}})
	w.Settle(t, 3)
	user := model.ClusterUser{Caller: model.Caller{Subject: "corp:ada"}, Role: model.RoleViewer}
	if _, err := swarm.Access(w.View, user); !errors.Is(err, model.ErrorOf(model.CodeAccessForbidden)) {
		t.Errorf("a viewer got %v, want AccessForbidden", err)
	}
	user.Role = model.RoleContributor
	want := kind.Access{CA: secretCA, Name: "corp:ada", Lifetime: time.Hour}
	if got, err := swarm.Access(w.View, user); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("a contributor got %+v, %v; want %+v", got, err, want)
	}
	if w.View.Cluster.Endpoint != "tcp://100.64.10.9:2376" {
		t.Errorf("got endpoint %s", w.View.Cluster.Endpoint)
	}
}

// Arguments must not contain keys, because every process on the node can see them. Files with keys
// must not be readable by other users. The keys of the CA and of users must not be on any node, and
// workers must have none at all. Tokens are checked in every decision, see checked.
func TestSecretsAreProtected(t *testing.T) {
	w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 1, ControlPlane: model.NodeGroup{Count: 3}})
	w.Settle(t, 12)
	if !w.Last.Ready {
		t.Fatalf("%v", w.Describe(w.Last))
	}
	keys := 0
	for at, s := range w.plans() {
		for _, f := range s.Files {
			if bytes.Contains(f.Content, []byte("<key ")) {
				if keys++; f.Mode != "0600" || strings.HasPrefix(at, "demo-worker") || !bytes.Contains(f.Content, []byte("<key manager/")) {
					t.Errorf("%s: %s has mode %s, and %s", at, f.Path, f.Mode, f.Content)
				}
			}
		}
		s.Files = nil
		if c := s.Command; c != nil && strings.Contains(strings.Join(append(c.Argv, c.Env...), " ")+string(c.Stdin), "<key ") {
			t.Errorf("%s exposes a key", at)
		}
	}
	if keys != 3 {
		t.Errorf("found %d keys, want 3", keys)
	}
	if w.rotations != 1 {
		t.Errorf("the tokens were rotated %d times, want 1", w.rotations)
	}
}
