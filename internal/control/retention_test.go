package control_test

import (
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const day = 24 * time.Hour

func (w *logWorld) schedule(s model.BackupSchedule) {
	w.T.Helper()
	w.Done(w.s.Backups.SetBackupSchedule(w.T.Context(), w.cluster, s))
}

// scheduledAfter lets time pass, and returns the backup that the schedule then takes.
func (w *logWorld) scheduledAfter(d time.Duration) *model.ClusterBackup {
	w.T.Helper()
	before := w.completed()
	w.skip(d)

	var id string
	controltest.Await(w.World, store.ClusterBackups, "a scheduled backup", func() bool {
		id = slices.Max(append(w.completed(), ""))
		return id != "" && !slices.Contains(before, id)
	})
	w.mark("position")
	return w.backup(id)
}

func (w *logWorld) awaitBackups(want ...string) {
	w.T.Helper()
	controltest.Await(w.World, store.ClusterBackups, "the other backups to be deleted", func() bool { return slices.Equal(w.completed(), want) })
}

func TestShorterIntervalKeepsTheRestorePoints(t *testing.T) {
	w := newLogWorld(t)
	w.schedule(model.BackupSchedule{IntervalMinutes: 24 * 60, Keep: 1})
	first := w.scheduledAfter(6 * time.Minute)
	early := w.mark("early")

	w.schedule(model.BackupSchedule{IntervalMinutes: 5, Keep: 1})
	var last *model.ClusterBackup
	for range 3 {
		last = w.scheduledAfter(6 * time.Minute)
	}

	w.awaitBackups(first.ID, last.ID)
	w.unpacked <- nil
	w.Done(w.restoreTo(first.ID, early.String()))
}

func TestShorterRetentionShortensTheLog(t *testing.T) {
	w := newLogWorld(t)
	w.schedule(model.BackupSchedule{IntervalMinutes: 5, Keep: 1, RetentionMinutes: 5})
	w.scheduledAfter(6 * time.Minute)
	second, third := w.scheduledAfter(6*time.Minute), w.scheduledAfter(6*time.Minute)

	w.awaitBackups(second.ID, third.ID)
}

func TestRetentionNeedsAChangeLog(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.ClusterSpec("demo", 0))

	_, err := w.s.Backups.SetBackupSchedule(t.Context(), id, model.BackupSchedule{RetentionMinutes: 60})
	checkRefusal(t, err, "has no change log")
}

func TestBackupsLastFromTheDeletionOfTheirCluster(t *testing.T) {
	w := newLogWorld(t)
	w.schedule(model.BackupSchedule{RetentionMinutes: 90 * 24 * 60})
	b := w.scheduledAfter(6 * time.Minute)
	end := w.mark("end")
	w.schedule(model.BackupSchedule{Disabled: true})
	w.skip(40 * day)

	w.Done(w.s.Clusters.Delete(t.Context(), w.cluster, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))
	w.Done(w.s.Tenancy.DeleteProject(t.Context(), w.Project))
	w.skip(29 * day)

	project := w.newProject(w.Tenant, "next")
	w.unpacked <- nil
	restored := model.ClusterCreateSpec{Name: "db", Type: "CACHE", BackupID: b.ID, RestoreTime: end.String()}
	w.Done(w.s.Clusters.CreateCluster(t.Context(), project, restored))

	w.skip(2 * day)
	controltest.Await(w.World, store.ClusterBackups, "the backup to expire", func() bool { return !slices.Contains(w.completed(), b.ID) })
	controltest.Await(w.World, changelogs.Logs, "its log to be deleted", func() bool {
		_, err := changelogs.Logs.Get(w.Store, b.LogID)
		return err != nil
	})
}

func (w *logWorld) newProject(tenantID, name string) string {
	w.T.Helper()
	share := model.ResourceTicketReservation{Name: name, Limits: controltest.Memory(30)}
	w.Done(w.s.Tenancy.CreateResourceTicket(w.T.Context(), tenantID, model.ResourceTicketCreateSpec{Name: name, Limits: share.Limits}))
	return w.Done(w.s.Tenancy.CreateProject(w.T.Context(), tenantID, model.ProjectCreateSpec{Name: name, ResourceTicket: share}))
}

func TestBackupsStayInTheirTenant(t *testing.T) {
	w, ctx := newLogWorld(t), t.Context()
	b := w.scheduledAfter(6 * time.Minute)
	sibling := w.newProject(w.Tenant, "sibling")
	foreign := w.newProject(w.Done(w.s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "other"})), "foreign")
	use := func(projectID string) error {
		_, err := w.s.Backups.Source(projectID, b.ID)
		return err
	}

	w.Done(w.s.Clusters.Delete(ctx, w.cluster, model.ClusterDeleteOptions{Volumes: true, SkipLastBackup: true}))
	w.refused(use(sibling), model.CodeBackupNotFound)

	w.Done(w.s.Tenancy.DeleteProject(ctx, w.Project))
	w.check(use(sibling))
	w.refused(use(foreign), model.CodeBackupNotFound)

	w.Done(w.s.Tenancy.DeleteProject(ctx, sibling))
	w.Done(w.s.Tenancy.DeleteTenant(ctx, w.Tenant))
	w.check(use(foreign))
}
