package kubernetes

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/etcdspace"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// TestTellsTheTruth runs clusters through users' mishaps, with agents of this release and older ones.
func TestTellsTheTruth(t *testing.T) {
	for run, r := range kindtest.Histories(t, 4) {
		w := newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 1 + r.IntN(3), ControlPlane: model.NodeGroup{Count: 3}})
		w.Agents.Older = run%2 == 1
		truth := kindtest.NewTruth(t, w.World)
		truth.Check(&reality{Truth: truth, view: &w.View, damage: map[*model.VM]damage{}}, r)
	}
}

// What can be wrong with a node. Only a new node mends one that is ruined.
const (
	nodeDeleted    = "its Node is deleted"
	kubeletStopped = "its kubelet stops"
	certExpired    = "its kubelet's certificate expires"
	apiStopped     = "its API server stops"
	ruined         = "its kubelet cannot start any more"
)

// kubeletGrace is how long Kubernetes takes to notice a kubelet that has stopped.
const kubeletGrace = 50 * time.Second

type damage struct {
	what  string
	since int64
}

type reality struct {
	*kindtest.Truth
	view   *kind.View
	damage map[*model.VM]damage
	// deleted are the cluster's own objects that do not exist, each after a minus sign.
	deleted  []string
	etcdFull bool
	// freed identifies the last step that has freed space in etcd.
	freed string
}

func (c *reality) Mishap(r *rand.Rand, n *kind.Node) string {
	switch r.IntN(6) {
	case 0:
		c.deleted = append(c.deleted, "-"+dnsDeployment)
		return "CoreDNS is deleted"
	case 1:
		id := systemIdentities()[r.IntN(len(systemIdentities()))].id
		c.deleted = append(c.deleted, "-"+id)
		return id + " is deleted"
	case 2:
		c.etcdFull = true
		return "etcd is full"
	}
	what := []string{nodeDeleted, kubeletStopped, certExpired, ruined, apiStopped}[r.IntN(5)]
	if _, damaged := c.damage[n.VM]; damaged || what == apiStopped && n.VM.Role != RoleMaster {
		return "nothing"
	}
	c.damage[n.VM] = damage{what, c.view.Now}
	return what
}

func (c *reality) Effect(n *kind.Node, s plan.Step) bool {
	mends := map[string][]string{
		registerScript:    {nodeDeleted, kubeletStopped},
		restartScript:     {kubeletStopped, apiStopped},
		certificateScript: {certExpired},
	}
	switch {
	case s.ID == stepPutBack:
		c.deleted = slices.DeleteFunc(c.deleted, func(id string) bool {
			_, name, _ := strings.Cut(id, "/")
			return id == "-"+dnsCorefile || strings.Contains(string(s.Command.Stdin), "  name: "+name+"\n")
		})
	case s.ID == etcdspace.StepID:
		c.etcdFull, c.freed = false, nodestate.Variable(&s, "PLEIAD_TIME")
	case s.Command != nil && len(s.Command.Argv) > 2 && slices.Contains(mends[s.Command.Argv[2]], c.damage[n.VM].what):
		delete(c.damage, n.VM)
	}
	return true
}

func (c *reality) dnsWorks() bool {
	return !slices.Contains(c.deleted, "-"+dnsDeployment) && !slices.Contains(c.deleted, "-"+dnsService)
}

func (c *reality) Observe(n *kind.Node, o plan.Observation) (output, failure string) {
	var lines []string
	when := func(condition bool, line string) {
		if condition {
			lines = append(lines, line)
		}
	}
	switch what := c.damage[n.VM].what; o.ID {
	case observeSelf:
		when(what == kubeletStopped || what == certExpired, seenStopped+"kubelet")
		when(what == certExpired, seenCertificate)
		when(!c.dnsWorks(), seenDNSFails)
	case observeAPI:
		when(what == apiStopped, apiFails)
	case observeSystem:
		lines = systemLines(c.deleted...)
	case etcdspace.ObservationID:
		when(true, "quota 2147483648 0")
		when(c.etcdFull, "alarm NOSPACE")
		when(c.freed != "", "ended "+c.freed+" 1")
	case observeNotReady:
		for _, name := range o.Argv[slices.Index(o.Argv, nodesScript)+2:] {
			if other := c.view.NodeNamed(name); other != nil {
				d := c.damage[other.VM]
				hungFor, hung := c.HungFor(other)
				when(d.what == nodeDeleted, name+" "+seenMissing)
				when(d.what != nodeDeleted && (hung && hungFor >= kubeletGrace || kubeletIsDown(d) && c.Since(d.since) >= kubeletGrace), name)
			}
		}
	}
	return strings.Join(lines, "\n"), ""
}

func kubeletIsDown(d damage) bool { return d.what != "" && d.what != apiStopped }

func (c *reality) Holds(condition string) bool {
	all := func(works func(n *kind.Node) bool) bool {
		return !slices.ContainsFunc(Kind{}.Nodes(c.view.Cluster), func(spec kind.NodeSpec) bool { return !works(c.view.NodeNamed(spec.Name)) })
	}
	runs := func(n *kind.Node) bool { _, hung := c.HungFor(n); return !hung }
	switch condition {
	case "ControlPlaneReady":
		return all(func(n *kind.Node) bool {
			return n.VM.Role != RoleMaster || runs(n) && c.damage[n.VM].what != apiStopped
		})
	case "NodesReady":
		return all(func(n *kind.Node) bool { return runs(n) && !kubeletIsDown(c.damage[n.VM]) })
	case "DNSReady":
		return c.dnsWorks() && all(runs)
	case lifecycle.ConditionSystem:
		return len(c.deleted) == 0
	case etcdspace.ConditionType:
		return !c.etcdFull
	}
	return true
}
