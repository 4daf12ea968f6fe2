package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// WatchTask calls changed with a task's current state and after every change, until the task
// ends.
func (c *Controller) WatchTask(ctx context.Context, id string, changed func(model.Task) error) error {
	var watch sync.WaitGroup
	defer watch.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if c.Replicas.Shared() {
		lost := c.Replicas.Lost()
		watch.Go(func() {
			select {
			case <-lost: // this replica gets no more updates, so the client should use another
				cancel(reconcile.OutOfContact())
			case <-ctx.Done():
			}
		})
	}
	events := store.Tasks.Watch(ctx, c.base.Store, store.WatchOptions{ID: id, Present: true})
	if _, err := store.Lookup(c.base.Store, store.Tasks, id, model.CodeTaskNotFound); err != nil {
		return err
	}
	for e := range events {
		if e.New == nil {
			return model.Errorf(model.CodeTaskNotFound, "task %s was deleted", id).With("id", id)
		}
		if err := changed(*e.New); err != nil {
			return err
		}
		if e.New.State.Finished() {
			return nil
		}
	}
	return context.Cause(ctx)
}

// Status reports the health of the controller, of the hosts, of the other replicas, and of the reconcilers.
func (c *Controller) Status(ctx context.Context) (model.SystemStatus, error) {
	hosts, _, err := store.Hosts.List(c.base.Store, store.Query{})
	if err != nil {
		return model.SystemStatus{}, err
	}
	silent := 0
	for _, h := range hosts {
		if r := model.ConditionOf(h.Conditions, model.ConditionReachable).Status; r != "" && r != "True" {
			silent++
		}
	}
	s := model.SystemStatus{Status: "READY", Components: []model.ComponentStatus{{
		Component: "photon-controller", Status: "READY",
		Stats: map[string]string{"hosts": fmt.Sprint(len(hosts)), "hostsUnreachable": fmt.Sprint(silent)},
	}}}
	if silent > 0 {
		s.Status = "PARTIAL_ERROR"
		s.Components[0].Message = fmt.Sprintf("%d of %d hosts cannot be reached", silent, len(hosts))
	}
	held := 0
	orphans, _, err := store.Orphans.List(c.base.Store, store.Query{})
	if err != nil {
		return s, err
	}
	for _, o := range orphans {
		if o.Held {
			held++
		}
	}
	s.Components[0].Stats["orphansHeld"] = fmt.Sprint(held)
	if held > 0 {
		s.Status = "PARTIAL_ERROR"
		s.Components[0].Message = strings.TrimPrefix(s.Components[0].Message+"; ", "; ") +
			fmt.Sprintf("%d VMs and disks on hosts are held after a restore or a failed move; review them with 'pleiad orphans list'", held)
	}
	if storage, err := c.Buckets.BackupStorage(ctx); err != nil {
		return s, err
	} else if storage.SaveError != "" {
		s.Status = "PARTIAL_ERROR"
		s.Components[0].Message = strings.TrimPrefix(s.Components[0].Message+"; ", "; ") + "the store cannot be backed up; see 'pleiad backup-storage show'"
	}
	replicas, _, err := store.Replicas.List(c.base.Store, store.Query{})
	if err != nil {
		return model.SystemStatus{}, err
	}
	for _, r := range replicas {
		part := model.ComponentStatus{Component: "replica " + r.Name, Status: "READY", Stats: map[string]string{
			"id": r.ID, "shards": fmt.Sprint(len(r.Shards)), "version": r.Version}}
		if r.State == model.ReplicaReady {
			part.Message = fmt.Sprintf("owns %d of %d shards", len(r.Shards), reconcile.Shards)
		} else {
			s.Status, part.Status = "PARTIAL_ERROR", "UNREACHABLE"
			part.Message = "gone since " + time.UnixMilli(r.LastSeenTime).UTC().Format(time.RFC3339)
		}
		s.Components = append(s.Components, part)
	}

	failing, err := c.failingWork()
	if len(failing) > 0 {
		s.Status, s.Components = "PARTIAL_ERROR", append(s.Components, failing...)
	}
	return s, err
}

// failingWork has a component for each reconciler whose errors repeat, with the oldest of them.
func (c *Controller) failingWork() (components []model.ComponentStatus, _ error) {
	all, _, err := reconcile.Failures.List(c.base.Store, store.Query{})
	if err != nil {
		return nil, err
	}

	byNoun := map[string][]*reconcile.Failure{}
	for _, f := range all {
		byNoun[f.Noun] = append(byNoun[f.Noun], f)
	}
	for _, noun := range slices.Sorted(maps.Keys(byNoun)) {
		f := slices.MinFunc(byNoun[noun], func(a, b *reconcile.Failure) int { return cmp.Compare(a.Since, b.Since) })
		components = append(components, model.ComponentStatus{
			Component: "work " + noun, Status: "ERROR",
			Message: fmt.Sprintf("keeps failing for %s; for %s: %s", model.Count(len(byNoun[noun]), "object"), f.ObjectID, f.Cause.Message),
			Stats:   map[string]string{"objects": fmt.Sprint(len(byNoun[noun])), "since": time.UnixMilli(f.Since).UTC().Format(time.RFC3339)},
		})
	}
	return components, nil
}
