// Package health interprets the conditions of a cluster for users: how recent they are, whether
// a node is ready, what is wrong, and what to do about it.
//
// A stored condition changes only when its result does. Two things confirm it in between: the
// heartbeats of the node that observes it, and the server's passes over the cluster.
package health

import (
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// MaxAge is how long a condition stays True without confirmation.
const MaxAge = time.Minute

// Statuses of a condition.
const (
	True    = "True"
	False   = "False"
	Unknown = "Unknown"
)

// Reasons of a condition that is stored as True, but is Unknown because it is stale.
const (
	ReasonObserverSilent = "ObserverSilent"
	ReasonNotReconciled  = "NotReconciled"
)

// conditionReconciled is False while the server's passes over a cluster fail.
const conditionReconciled = "Reconciled"

// Evidence confirms the conditions of one cluster. Times are milliseconds since the Unix epoch,
// or 0 if they are not known.
type Evidence struct {
	Now int64
	// Reconciled is when a server last worked on the cluster.
	Reconciled int64
	// Node returns the name of a node and the time of its last heartbeat.
	Node func(id string) (name string, heard int64)
	// Backup is the cluster's newest, or nil.
	Backup *model.ClusterBackup
}

// Observe returns a cluster as users should see it: each condition has the time of its last
// confirmation, and a stale True is Unknown. A stale False keeps its cause. The result must not be stored.
func Observe(cl model.Cluster, e Evidence) model.Cluster {
	if failing := model.ConditionOf(cl.Conditions, conditionReconciled); failing.Status == False {
		e.Reconciled = min(e.Reconciled, failing.Time)
	}
	if !Watched(&cl) {
		e.Reconciled = 0
	}
	cl.Conditions, cl.AddOns = slices.Clone(cl.Conditions), slices.Clone(cl.AddOns)
	for i, c := range cl.Conditions {
		c.Action = withBackup(named(&cl, c.Action), e.Backup)
		cl.Conditions[i] = e.confirm(c)
	}
	for i, a := range cl.AddOns {
		if a.Health.ObserverID == "" {
			continue
		}
		if a.Health = e.confirm(a.Health); Stale(a.Health) {
			a.Health.Reason = model.AddOnUnknown // clients show the reason as the add-on's state
		}
		cl.AddOns[i] = a
	}
	return cl
}

// Watched reports whether the server keeps the conditions of a cluster up to date.
func Watched(cl *model.Cluster) bool {
	return cl.State != model.ClusterFatalError && cl.State != model.ClusterPendingDelete
}

// Stale reports whether Observe has made a condition Unknown.
func Stale(c model.Condition) bool {
	return c.Status == Unknown && (c.Reason == ReasonObserverSilent || c.Reason == ReasonNotReconciled)
}

// HasUnknown reports whether a condition of a cluster or of its add-ons is Unknown, as stale ones are.
func HasUnknown(cl model.Cluster) bool {
	return slices.ContainsFunc(cl.Conditions, func(c model.Condition) bool { return c.Status == Unknown }) ||
		slices.ContainsFunc(cl.AddOns, func(a model.ClusterAddOn) bool { return a.Health.Status == Unknown })
}

func (e Evidence) old(at int64) bool { return e.Now-at > MaxAge.Milliseconds() }

// confirm fills in the time of a condition. The texts contain no age, so that a stale condition
// does not keep changing.
func (e Evidence) confirm(c model.Condition) model.Condition {
	c.ObservedTime = e.Reconciled
	if c.ObserverID != "" {
		name, heard := e.Node(c.ObserverID)
		if e.old(heard) {
			c.ObservedTime = heard
			return expire(c, ReasonObserverSilent, "node "+name+", which checks this, has not reported recently",
				"check that the node runs and can reach the server")
		}
		if !e.old(e.Reconciled) {
			c.ObservedTime = heard
		}
	}
	if e.old(e.Reconciled) {
		return expire(c, ReasonNotReconciled, "no server has checked the cluster recently",
			"if this lasts, ask an operator to run 'pleiad system status'")
	}
	return c
}

func expire(c model.Condition, reason, message, action string) model.Condition {
	if c.Status != True {
		return c
	}
	c.Status, c.Reason, c.Message, c.Action = Unknown, reason, message, action
	if c.ObservedTime > 0 {
		c.Time = max(c.Time, c.ObservedTime+MaxAge.Milliseconds())
	}
	return c
}
