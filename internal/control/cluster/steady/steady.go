// Package steady spares a healthy cluster the decisions that cannot differ from its last one.
//
// A decision depends only on its view. In an idle cluster, only two parts of that change: the time, and
// the silence of each node. Kinds compare both with thresholds. So if a kind decides the same for
// now as for a later time with quieter nodes, the decision also holds in between.
package steady

import (
	"reflect"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// Decide looks as far ahead as a decision has held, within these limits.
	nearest, farthest = 5 * time.Minute, 30 * time.Minute
	// usualSilence is the time of two heartbeats. A cluster with a quieter node gets new decisions.
	usualSilence = 20 * time.Second
)

// turns leaves half of the cores to requests. After a restart, the decisions of all clusters are due at once.
var turns = throttle.NewTurns(max(runtime.GOMAXPROCS(0)/2, 1), 100*time.Millisecond)

func inTurn(decide func(kind.View) kind.Decision) func(kind.View) kind.Decision {
	return func(v kind.View) (d kind.Decision) {
		turns.Do(func() { d = decide(v) })
		return d
	}
}

// Decisions remembers the last decision of each healthy cluster. The zero value is ready, and safe
// for concurrent use.
type Decisions struct{ memos sync.Map }

// memo is a view without its times, and a decision that holds from one time until before another.
// The decision is zero unless it is calm.
type memo struct {
	view        kind.View
	decision    kind.Decision
	from, until int64
}

// Decide returns what decide would, except for the times of conditions. The caller may set the
// decision's fields and append to its conditions, but must not change anything else in it.
func (s *Decisions) Decide(v kind.View, decide func(kind.View) kind.Decision) kind.Decision {
	id, decide := v.Cluster.ID, inTurn(decide)
	if v.Cluster.TaskID != "" || hasSilentNode(&v) {
		s.Forget(id)
		return decide(v)
	}
	next := &memo{view: *at(&v, 0, 0)}
	stored, _ := s.memos.Load(id)
	last, known := stored.(*memo)
	unchanged := known && reflect.DeepEqual(&last.view, &next.view) // most parts are the same pointers
	if unchanged && last.decision.Ready && last.from <= v.Now {
		if v.Now < last.until {
			return last.decision
		}
		// Only now does looking ahead pay, because the cluster has stopped changing.
		ahead := min(max(v.Now-last.from, nearest.Milliseconds()), farthest.Milliseconds())
		next.decision, next.from, next.until = last.decision, last.from, v.Now+ahead
		if reflect.DeepEqual(next.decision, timeless(decide(*at(&v, next.until, usualSilence)))) {
			s.memos.Store(id, next)
			return next.decision
		}
	}
	d := decide(v)
	next.decision, next.from, next.until = kind.Decision{}, v.Now, v.Now
	if isCalm(d) {
		next.decision = timeless(d)
	}
	s.memos.Store(id, next)
	return d
}

// Forget frees the memory of a cluster's decision.
func (s *Decisions) Forget(clusterID string) { s.memos.Delete(clusterID) }

func hasSilentNode(v *kind.View) bool {
	isSilent := func(n kind.Node) bool { return n.Silent > usualSilence.Milliseconds() }
	return v != nil && (slices.ContainsFunc(v.Nodes, isSilent) || hasSilentNode(v.Provider))
}

// at returns a copy of a view with another time, in which all nodes have the same silence.
func at(v *kind.View, now int64, silence time.Duration) *kind.View {
	if v == nil {
		return nil
	}
	moved := *v
	moved.Now, moved.Nodes, moved.Provider = now, slices.Clone(v.Nodes), at(v.Provider, now, silence)
	for i := range moved.Nodes {
		moved.Nodes[i].Silent = silence.Milliseconds()
	}
	return &moved
}

// isCalm reports whether nothing is wrong, and nothing is left to do. Some remedies repeat
// periodically, so two equal decisions prove nothing about a cluster in trouble.
func isCalm(d kind.Decision) bool {
	work := len(d.Issue) + len(d.Noted) + len(d.Ended) + len(d.Apply) + len(d.Stop) + len(d.Remove) + len(d.Replace)
	isWrong := func(c model.Condition) bool { return c.Status != "True" }
	return d.Ready && work == 0 && !slices.ContainsFunc(d.Conditions, isWrong)
}

func timeless(d kind.Decision) kind.Decision {
	d.Conditions = slices.Clip(slices.Clone(d.Conditions))
	for i := range d.Conditions {
		d.Conditions[i].Time = 0
	}
	return d
}
