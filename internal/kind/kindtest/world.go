// Package kindtest contains what the tests of cluster kinds have in common. Scripts (Play,
// Interpreter), random histories (CheckConvergence) and fuzzers (CheckHistory) drive a World of
// package simulation.
//
// The package is for tests only. A World must not be used by several goroutines.
package kindtest

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
)

// World is a simulated cluster, with methods for tests.
type World struct{ *simulation.World }

// Agents simulates the agents of a cluster's nodes.
type Agents = simulation.Agents

// New returns a World with a new cluster whose VMs are being created.
func New(k kind.Kind, c *model.Cluster, image *model.NodeImage) *World {
	return &World{simulation.New(k, c, image)}
}

// SecretText returns the content of a secret.
func SecretText(what, name string) []byte { return simulation.SecretText(what, name) }

// Idle reports whether there is nothing to do.
func Idle(d kind.Decision) bool { return simulation.Idle(d) }

// Settle carries out decisions and lets all nodes run their plans, for a number of rounds.
func (w *World) Settle(t testing.TB, rounds int) {
	t.Helper()
	carryOut := func() {
		w.Decide()
		if err := w.CarryOut(); err != nil {
			t.Fatal(err)
		}
	}
	for range 5 {
		carryOut()
	}
	for range rounds {
		for _, n := range w.View.Nodes {
			if n.Plan == nil {
				continue
			}
			if err := w.Agents.Run(n.VM.Name, "all"); err != nil {
				t.Fatal(err)
			}
		}
		carryOut()
	}
}
