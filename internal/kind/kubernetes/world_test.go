package kubernetes

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// world is a simulated cluster, with the effects that steps have outside of their nodes in
// a random history.
type world struct {
	*kindtest.World
	// etcd has the members of etcd by VM id.
	etcd map[string]bool
	// founder is the VM that created the cluster.
	founder string
	// origin is that of the last backup.
	origin kind.Origin
}

func newWorld(c *model.Cluster) *world {
	return &world{World: kindtest.New(Kind{}, c, testImage())}
}

// share makes the cluster use another one's etcd nodes.
func (w *world) share(of *world) {
	w.View.Cluster.ID = "cluster-of-" + w.View.Cluster.Name
	w.View.Provider = &of.View
	of.View.Users = append(slices.Clone(of.View.Users), w.View.Cluster.ID)
	w.View.Addresses[kind.EndpointAddress] = netip.MustParseAddr("100.64.10.8")
	for i := range w.View.Nodes {
		w.View.Nodes[i].VM.Networks[0].IPAddress = fmt.Sprintf("100.64.10.%d", 120+i)
	}
}

func testImage() *model.NodeImage {
	return &model.NodeImage{
		ClusterType: "KUBERNETES",
		Version:     "v9.8.7",
		ContainerImages: map[string]string{
			"kube-apiserver":          "pleiad.local/kube-apiserver:v9.8.7",
			"kube-controller-manager": "pleiad.local/kube-controller-manager:v9.8.7",
			"kube-scheduler":          "pleiad.local/kube-scheduler:v9.8.7",
			"kube-proxy":              "pleiad.local/kube-proxy:node",
			"etcd":                    "pleiad.local/etcd:v3.0.1",
			"coredns":                 "pleiad.local/coredns:node",
			"pause":                   "pleiad.local/pause:3.0.3",
			"flannel":                 "pleiad.local/flannel:node",
		},
	}
}

// trackEffects starts to track the effects of steps, for a random history.
func (w *world) trackEffects(t *testing.T) {
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool { return w.effect(t, n, s) }
	w.Tolerates = w.tolerates
}

// tolerates reports whether etcd keeps its quorum without the node.
func (w *world) tolerates(n *kind.Node) bool {
	if n.VM.Role != RoleEtcd && (n.VM.Role != RoleMaster || w.View.Cluster.Service.Count > 0) {
		return true
	}
	alive := 0
	for id := range w.etcd {
		if o := w.ByID(id); o != nil && !o.Missing && id != n.VM.ID {
			alive++
		}
	}
	return alive > len(w.etcd)/2 && w.dead() == 0
}

// dead returns the number of etcd members that are down.
func (w *world) dead() int {
	dead := 0
	for id := range w.etcd {
		if n := w.ByID(id); n == nil || n.Missing {
			dead++
		}
	}
	return dead
}

// effect simulates the effect of a step outside of its node, and reports whether the step
// succeeds. Etcd refuses changes that would cost the quorum.
func (w *world) effect(t *testing.T, n *kind.Node, s plan.Step) bool {
	t.Helper()
	etcd := map[string]bool{}
	maps.Copy(etcd, w.etcd)
	left, leaves := strings.CutPrefix(s.ID, lifecycle.RemoveMember.Step(""))
	switch {
	case s.ID == stepInit:
		if w.founder == n.VM.ID {
			return true // the step can be repeated
		}
		if w.View.Cluster.Endpoint != "" {
			t.Fatalf("%s creates a cluster that already exists", n.VM.Name)
		}
		w.founder = n.VM.ID
		if w.View.Cluster.Service.Count == 0 {
			etcd = map[string]bool{n.VM.ID: true}
		}
	case s.ID == stepServe && nodestate.HasStep(*n.Plan, stepFound):
		if w.founder != "" && !etcd[n.VM.ID] {
			t.Fatalf("%s creates a second etcd", n.VM.Name)
		}
		etcd[n.VM.ID] = true
		w.etcd = etcd
		return true
	case s.ID == stepServe && !etcd[n.VM.ID]:
		t.Fatalf("%s starts etcd, but is not a member", n.VM.Name)
	case s.ID == stepEtcd, s.ID == stepAdd:
		if w.dead() > 0 && !etcd[n.VM.ID] {
			t.Fatalf("%s joins etcd while another member does not run", n.VM.Name)
		}
		etcd[n.VM.ID] = true
	case leaves:
		maps.DeleteFunc(etcd, func(id string, _ bool) bool {
			o := w.ByID(id)
			return o != nil && o.VM.Name == left
		})
	}
	was := w.etcd
	w.etcd = etcd
	if alive := len(etcd) - w.dead(); alive <= len(etcd)/2 && len(etcd) != len(was) {
		w.etcd = was
		return false
	}
	return true
}
