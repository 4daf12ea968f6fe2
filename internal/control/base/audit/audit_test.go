package audit_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func auditLog(w *controltest.World) []*model.AuditEntry {
	all, _, err := store.AuditEntries.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return all
}

func TestFailedTaskIsAuditedOnce(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	failed := func(user string) *model.Task {
		task := s.Deployment.NewTask("CREATE_HOST", model.Entity{ID: tasks.NewID(), Kind: "host"}, "PROVISION_HOST")
		task.RequestedBy = user
		tasks.End(task, model.Errorf(model.CodeHostUnreachable, "no route to host"), s.Deployment.Now())
		return task
	}
	own, requested := failed(""), failed("ada")
	w.Update(func(tx *store.Tx) error { return errors.Join(store.Tasks.Put(tx, own), store.Tasks.Put(tx, requested)) })
	controltest.Await(w, store.AuditEntries, "the failure to be audited", func() bool { return len(auditLog(w)) > 0 })
	w.Stop()

	stepper := w.Step()
	for _, task := range []*model.Task{own, requested} {
		if _, err := stepper.Reconcile(t.Context(), audit.Failures{}.Name(), task.ID); err != nil {
			t.Fatal(err)
		}
	}
	all := auditLog(w)
	if e := all[0]; len(all) != 1 || e.User != "ada" || e.TaskID != requested.ID || e.Error != model.CodeHostUnreachable {
		t.Errorf("got %d entries, the first %+v; want one about ada's task", len(all), e)
	}
}

func TestAuditLimitWarns(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	var log strings.Builder
	cfg := w.Config("a")
	cfg.AuditMaxEntries, cfg.Logger = 2, slog.New(slog.NewTextHandler(&log, nil))
	c := control.New(cfg)
	for _, age := range []time.Duration{audit.DefaultRetention, 0, 0, 0} {
		if err := c.Audit.Record(t.Context(), model.AuditEntry{User: "ada"}); err != nil {
			t.Fatal(err)
		}
		w.Clock.Advance(age + time.Second)
	}
	s := controltest.Run(c)
	controltest.Await(w, store.AuditEntries, "two entries to be left", func() bool { return len(auditLog(w)) == 2 })
	if err := s.Halt(); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "dropped=1 limit=2") {
		t.Errorf("got the log %s, want a warning about one entry", &log)
	}
}
