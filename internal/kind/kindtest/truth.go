package kindtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Reality is what really happens in a cluster, which a kind knows only through observations.
type Reality interface {
	// Mishap does something to the cluster or to a node that a user might do, and says what.
	Mishap(r *rand.Rand, n *kind.Node) string
	// Observe returns the output of an observation, or an error text.
	Observe(n *kind.Node, o plan.Observation) (output, failure string)
	// Effect carries out a step, and reports whether it succeeds.
	Effect(n *kind.Node, s plan.Step) bool
	// Holds reports whether a condition is true.
	Holds(condition string) bool
}

const (
	// maxLie is how long a condition may stay True while it is false.
	maxLie = 90 * time.Second
	// tick is the resolution of the simulated time, and idleInterval how often the controller decides
	// about a cluster whose nodes report nothing new.
	tick         = 5 * time.Second
	idleInterval = 15 * time.Second
)

// Truth runs a READY cluster through users' mishaps and hanging machines, in simulated time.
type Truth struct {
	t       *testing.T
	world   *World
	reality Reality
	// hung has the time at which each hanging machine was last heard from.
	hung map[*model.VM]int64
	// observed has the time of each observation's last run, by node and command.
	observed map[string]int64
	// falseSince has the time since which each condition has been True although it is false.
	falseSince map[string]int64
	decided    int64
	events     []string
}

// NewTruth prepares the simulation of a new cluster.
func NewTruth(t *testing.T, w *World) *Truth {
	t.Helper()
	return &Truth{t: t, world: w, hung: map[*model.VM]int64{}, observed: map[string]int64{}, falseSince: map[string]int64{}}
}

// HungFor returns how long a node's machine has been hanging or off, and whether it is.
func (s *Truth) HungFor(n *kind.Node) (time.Duration, bool) {
	since, hung := s.hung[n.VM]
	return s.Since(since), hung
}

// Since returns the simulated time that has passed.
func (s *Truth) Since(then int64) time.Duration {
	return time.Duration(s.world.View.Now-then) * time.Millisecond
}

// Check fails if a condition stays True for more than 90 seconds while it is false, or if the
// cluster does not repair itself after a few mishaps at once.
func (s *Truth) Check(reality Reality, r *rand.Rand) {
	s.t.Helper()
	w := s.world
	if err := w.RunAll(); err != nil {
		s.t.Fatal(err)
	}
	w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
	s.reality, w.Agents.Effect = reality, reality.Effect
	for range 3 {
		s.recover()
		for i := range 1 + r.IntN(3) {
			s.mishap(r, i == 0)
			for range r.IntN(8) {
				s.pass()
			}
		}
	}
	s.recover()
	s.rest()
}

// rest checks that a healthy cluster causes no writes: nodes report nothing, and decisions change nothing.
func (s *Truth) rest() {
	s.t.Helper()
	for range time.Minute / tick {
		s.pass() // remedies leave the plans
	}
	conditions := s.world.View.Cluster.Conditions
	for range 5 * time.Minute / tick {
		if s.pass() || !Idle(s.world.Last) || !slices.Equal(s.world.View.Cluster.Conditions, conditions) {
			s.fail("a healthy cluster keeps changing")
		}
	}
}

// mishap damages a worker, or any node if all others are healthy.
func (s *Truth) mishap(r *rand.Rand, first bool) {
	n := &s.world.View.Nodes[r.IntN(len(s.world.View.Nodes))]
	if _, hung := s.HungFor(n); hung || n.VM.Pool == "" && !first {
		return
	}
	what := "hangs"
	if r.IntN(6) > 0 {
		what = s.reality.Mishap(r, n)
	} else {
		s.hung[n.VM] = s.world.View.Now
	}
	s.events = append(s.events, fmt.Sprintf("%d: %s: %s", s.world.View.Now/1000, n.VM.Name, what))
}

// recover lets time pass until all conditions are true, and say so.
func (s *Truth) recover() {
	s.t.Helper()
	w := s.world
	wrong := func(c model.Condition) bool {
		informs := c.Type == "RoutingMesh" || c.Type == "UpToDate"
		return !informs && (c.Status != "True" || !s.reality.Holds(c.Type))
	}
	for start := w.View.Now; ; {
		s.pass()
		if settled(w.Last) && s.Since(start) > time.Minute && !slices.ContainsFunc(w.View.Cluster.Conditions, wrong) {
			return
		}
		if s.Since(start) > 2*time.Hour {
			s.fail("the cluster does not repair itself")
		}
	}
}

// pass advances the time by a tick, in which nodes work and observe, and the controller decides.
// It reports whether there was any news.
func (s *Truth) pass() bool {
	s.t.Helper()
	w := s.world
	w.View.Now += tick.Milliseconds()
	news := !Idle(w.Last)
	for i := range w.View.Nodes {
		news = s.run(&w.View.Nodes[i]) || news
	}
	if news || s.Since(s.decided) >= idleInterval {
		w.Decide()
		if err := w.CarryOut(); err != nil {
			s.t.Fatal(err)
		}
		if len(w.Last.Issue) == 0 {
			w.StoreStatus()
		}
		w.FinishDeletions()
		s.decided = w.View.Now
	}
	for _, c := range w.View.Cluster.Conditions {
		switch since, lies := s.falseSince[c.Type]; {
		case c.Status != "True" || s.reality.Holds(c.Type):
			delete(s.falseSince, c.Type)
		case !lies:
			s.falseSince[c.Type] = w.View.Now - tick.Milliseconds()
		case s.Since(since) > maxLie:
			s.fail(fmt.Sprintf("got %s=True for %s while it is false, want at most %s", c.Type, s.Since(since), maxLie))
		}
	}
	return news
}

// run lets a node do its plan and its observations that are due, and reports whether it has news.
func (s *Truth) run(n *kind.Node) (news bool) {
	if silence, hung := s.HungFor(n); hung {
		n.Silent = silence.Milliseconds()
		return false
	}
	if n.VM.State == model.VMCreating {
		n.VM.State = model.VMStarted
	}
	if n.Plan == nil {
		return false
	}
	var before []plan.Observed
	if n.Report != nil {
		before = n.Report.Observed
	}
	if news = !n.Report.AllDone(*n.Plan); news {
		s.world.Agents.RunSteps(n, plan.MaxSteps)
	}
	var seen []plan.Observed
	for _, o := range n.Plan.Observe {
		key := n.VM.ID + strings.Join(o.Argv, " ")
		last := slices.IndexFunc(before, func(b plan.Observed) bool { return b.ID == o.ID })
		if last >= 0 && s.Since(s.observed[key]) < time.Duration(o.IntervalSeconds)*time.Second {
			seen = append(seen, before[last])
			continue
		}
		output, failure := s.reality.Observe(n, o)
		seen, s.observed[key] = append(seen, plan.Observed{ID: o.ID, Output: output, Error: failure}), s.world.View.Now
	}
	n.Report.Observed = seen
	return news || !slices.Equal(seen, before)
}

func (s *Truth) fail(what string) {
	s.t.Helper()
	s.t.Fatalf("%s\n%s\nnow %d:\n%s", what, strings.Join(s.events, "\n"), s.world.View.Now/1000, strings.Join(s.world.Describe(s.world.Last), "\n"))
}
