package declared

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// TestTellsTheTruth runs swarms through users' mishaps, with agents of this release and older ones.
func TestTellsTheTruth(t *testing.T) {
	for run, r := range kindtest.Histories(t, 4) {
		w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 1 + r.IntN(3), ControlPlane: model.NodeGroup{Count: 3}})
		w.Agents.Older = run%2 == 1
		truth := kindtest.NewTruth(t, w.World)
		truth.Check(&reality{Truth: truth, world: w, damage: map[*model.VM]damage{}}, r)
	}
}

// removed is the damage of a worker that the swarm has forgotten. Other damage is named after what
// the node sees.
const removed = "removed"

// heartbeatGrace is how long the swarm takes to notice a node that has stopped.
const heartbeatGrace = 20 * time.Second

type damage struct {
	what  string
	since int64
}

type reality struct {
	*kindtest.Truth
	world  *world
	damage map[*model.VM]damage
}

func (c *reality) Mishap(r *rand.Rand, n *kind.Node) string {
	choices := []string{seenLeft, seenEngine, removed}
	if n.VM.Role == roleManager {
		choices = []string{seenLeft, seenEngine, seenLocked, seenDemoted}
	}
	if _, damaged := c.damage[n.VM]; !damaged {
		c.damage[n.VM] = damage{choices[r.IntN(len(choices))], c.world.View.Now}
	}
	return c.damage[n.VM].what
}

func (c *reality) Effect(n *kind.Node, s plan.Step) bool {
	what := c.damage[n.VM].what
	switch {
	case s.ID == stepTokens, s.ID == stepRotate, lifecycle.IsRemovalStep(s.ID):
		return what == ""
	case s.ID != lifecycle.StepRemedy:
	case slices.Contains(s.Command.Argv, swarm.role("worker").Rejoin.text):
		if what == seenEngine || !strings.Contains(string(s.Command.Stdin), tokenOf("worker", c.world.rotations)) {
			return false
		}
		delete(c.damage, n.VM)
	case slices.Contains(s.Command.Argv, "docker.service") && what == seenEngine:
		delete(c.damage, n.VM)
	}
	return true
}

func (c *reality) Observe(n *kind.Node, o plan.Observation) (output, failure string) {
	switch what := c.damage[n.VM].what; {
	case o.ID == observeSelf && what == removed:
		return "", ""
	case o.ID == observeSelf:
		return what, ""
	case what != "":
		return "", "this node is not a swarm manager"
	}
	for _, name := range o.Argv[4:] { // the names, among other words
		other := c.world.Node(name)
		if other == nil {
			continue
		}
		hungFor, hung := c.HungFor(other)
		switch d := c.damage[other.VM]; {
		case d.what == removed:
			output += name + " missing\n"
		case hung && hungFor >= heartbeatGrace, d.what != "" && d.what != seenDemoted && c.Since(d.since) >= heartbeatGrace:
			output += name + "\n"
		}
	}
	return output, ""
}

func (c *reality) Holds(condition string) bool {
	return !slices.ContainsFunc(swarm.Nodes(c.world.View.Cluster), func(spec kind.NodeSpec) bool {
		n := c.world.Node(spec.Name)
		_, hung := c.HungFor(n)
		counts := condition == "NodesReady" || condition == "ControlPlaneReady" && spec.Role == roleManager
		return counts && (hung || c.damage[n.VM].what != "")
	})
}
