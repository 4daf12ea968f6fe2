package deployment_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Pruning deletes all expired tasks, even if they do not fit in one transaction. It keeps recent and
// unfinished tasks.
func TestOldTasksArePruned(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) { w.Opts.MaxTxnOps = 128 })
	s := w.Start()
	ctx := context.Background()
	const many = 3*tasks.BatchSize + 1
	for i := range many {
		tenant := w.Done(s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: fmt.Sprintf("t%d", i)}))
		w.Done(s.Tenancy.CreateResourceTicket(ctx, tenant, model.ResourceTicketCreateSpec{Name: "gold", Limits: controltest.Memory(1)}))
		w.Done(s.Tenancy.CreateProject(ctx, tenant, model.ProjectCreateSpec{Name: "web",
			ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: controltest.Memory(1)}}))
	}
	_, err := s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "t0"})
	controltest.Refused(t, err, model.CodeNameTaken)
	open := s.Deployment.NewTask("CREATE_CLUSTER", model.Entity{ID: tasks.NewID(), Kind: "cluster"}, "WAIT")
	failed := s.Deployment.NewTask("CREATE_HOST", model.Entity{ID: tasks.NewID(), Kind: "host"}, "PROVISION_HOST")
	tasks.Fail(failed, "PROVISION_HOST", model.Errorf(model.CodeHostUnreachable, "no route to host"), s.Deployment.Now())
	w.Update(func(tx *store.Tx) error {
		if err := store.Tasks.Put(tx, failed); err != nil {
			return err
		}
		return store.Tasks.Put(tx, open)
	})
	w.Stop()

	stepper := w.Step()
	prune := func() int {
		t.Helper()
		again, err := stepper.Reconcile(ctx, deployment.PruneTasks, "")
		if err != nil || again <= 0 {
			t.Fatalf("got requeue delay %v, %v; want a positive delay", again, err)
		}
		return controltest.CountTasks(w)
	}
	w.Clock.Advance(deployment.TaskRetention - time.Hour)
	if n := prune(); n != 3*many+2 {
		t.Fatalf("got %d tasks before they expire, want %d", n, 3*many+2)
	}
	w.Clock.Advance(time.Hour)
	fresh := w.Done(stepper.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "fresh"}))
	before := w.Dump()
	if n := prune(); n != 2 {
		t.Errorf("got %d tasks after pruning, want 2", n)
	}
	controltest.Same(t, before, w.Dump())
	if _, err := store.Tasks.Get(w.Store, open.ID); err != nil {
		t.Errorf("got %v, want the unfinished task to be kept", err)
	}
	if tasks, _, err := store.Tasks.List(w.Store, store.Query{Index: "entityId", Value: fresh}); err != nil || len(tasks) != 1 {
		t.Errorf("got %d recent tasks, %v; want 1", len(tasks), err)
	}
}

func TestShardOwnerPrunesAutomatically(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Done(s.Tenancy.CreateTenant(context.Background(), model.TenantCreateSpec{Name: "acme"}))
	w.Stop()
	w.Clock.Advance(deployment.TaskRetention + time.Minute)
	w.Start()
	controltest.Await(w, store.Tasks, "the expired task to be pruned", func() bool { return controltest.CountTasks(w) == 0 })
}
