package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeClusterBackups struct{ *calls }

func (f fakeClusterBackups) CreateBackup(_ context.Context, id string, s model.ClusterBackupCreateSpec) (*model.Task, error) {
	return f.record("CreateBackup " + id + " " + s.Name)
}
func (f fakeClusterBackups) DeleteBackup(_ context.Context, id string) (*model.Task, error) {
	return f.record("DeleteBackup " + id)
}
func (f fakeClusterBackups) SetBackupSchedule(_ context.Context, id string, s model.BackupSchedule) (*model.Task, error) {
	return f.record(fmt.Sprint("SetBackupSchedule ", id, " ", s.Keep))
}
func (f fakeClusterBackups) RestoreCluster(_ context.Context, id string, op model.ClusterRestoreOperation) (*model.Task, error) {
	return f.record("RestoreCluster " + id + " " + op.BackupID)
}
func (fakeClusterBackups) UploadBackup(context.Context, string, string, int64, io.Reader) error {
	return nil
}
func (fakeClusterBackups) DownloadBackup(string, string, io.Writer) error { return nil }
func (fakeClusterBackups) ExportBackup(string, io.Writer) error           { return nil }

// A copy of a cluster reveals its secrets, so the right to create clusters is not enough.
func TestOnlyOwnersCreateClustersFromBackups(t *testing.T) {
	s := newSociety()
	for _, caller := range s.callers {
		status, text := s.send(caller, "POST /v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES","backupId":"backup"}`)
		want := slices.Contains(strings.Fields(projectOwners), caller)
		if got := status == http.StatusCreated; got != want {
			t.Errorf("%s: got %d %s, want allowed = %t", caller, status, text, want)
		}
		if want && !strings.Contains(s.audit[0].Detail, `"backupId":"backup"`) {
			t.Errorf("%s: got the audit entry %+v, want one that names the backup", caller, s.audit[0])
		}
	}
}
