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
	"github.com/pleiad/pleiad/internal/node/wire"
)

type fakeClusterBackups struct{ *calls }

func (f fakeClusterBackups) CreateBackup(_ context.Context, id string, s model.ClusterBackupCreateSpec) (*model.Task, error) {
	return f.record("CreateBackup " + id + " " + s.Name)
}
func (f fakeClusterBackups) TestRestore(_ context.Context, id string) (*model.Task, error) {
	return f.record("TestRestore " + id)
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
func (fakeClusterBackups) StreamBackup(context.Context, string, string, io.Reader) error { return nil }
func (fakeClusterBackups) DownloadBackup(context.Context, string, string, io.Writer) error {
	return nil
}
func (fakeClusterBackups) ExportBackup(_ context.Context, id string, w io.Writer) error {
	_, err := io.WriteString(w, id)
	return err
}

func (f fakeClusterBackups) ExportToReplica(ctx context.Context, id string, w io.Writer) error {
	return f.ExportBackup(ctx, id, w)
}

type fakeChangeLogs struct{}

func (fakeChangeLogs) PutChanges(context.Context, string, string, int64, io.Reader) error { return nil }
func (fakeChangeLogs) FindChanges(context.Context, string, string) error                  { return nil }
func (fakeChangeLogs) MarkChanges(context.Context, string, wire.Mark) error               { return nil }
func (fakeChangeLogs) CloseChanges(context.Context, string, wire.Mark) error              { return nil }
func (fakeChangeLogs) GetChanges(context.Context, string, string, io.Writer) error        { return nil }
func (fakeChangeLogs) EndOfChanges(string) (wire.Mark, error)                             { return wire.Mark{}, nil }
func (fakeChangeLogs) ExportChanges(context.Context, string, string, io.Writer) error     { return nil }

type fakeBackupStorage struct{ *calls }

func (fakeBackupStorage) BackupStorage(context.Context) (model.BackupStorage, error) {
	return model.BackupStorage{}, nil
}
func (f fakeBackupStorage) SetBackupStorage(_ context.Context, s model.BackupStorageSpec) (*model.Task, error) {
	return f.record("SetBackupStorage " + s.URL)
}
func (f fakeBackupStorage) UnsetBackupStorage(context.Context) (*model.Task, error) {
	return f.record("UnsetBackupStorage")
}
func (fakeBackupStorage) CheckBackupStorage(context.Context) (model.BucketReport, error) {
	return model.BucketReport{Findings: []model.Finding{}}, nil
}
func (f fakeBackupStorage) SaveStore(context.Context) (*model.Task, error) {
	return f.record("SaveStore")
}

func TestBucketKeysAreNotAudited(t *testing.T) {
	s := newSociety()
	for _, url := range []string{"https://s3.example.com/backups", "https://a:hidden@s3.example.com/backups"} {
		s.send("system-administrator", "PUT /v1/system/backup-storage", `{"url":"`+url+`","accessKey":"a","secretKey":"hidden"}`)
		if got := s.audit[0].Detail; strings.Contains(got, "hidden") || !strings.Contains(got, `"credentialsChanged":true`) {
			t.Errorf("got the detail %s, want the change without the key", got)
		}
	}
}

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

func TestBackupsOfADeletedProjectAreTheTenants(t *testing.T) {
	s := newSociety()
	for _, caller := range s.callers {
		_, listed := s.send(caller, "GET /v1/backups?clusterDeleted=true", "")
		if got, want := strings.Contains(listed, "left-behind"), slices.Contains(strings.Fields(tenantReaders), caller); got != want {
			t.Errorf("%s: got the list %s, want the backup in it: %t", caller, listed, want)
		}

		status, text := s.send(caller, "GET /v1/backups/left-behind/content", "")
		if got, want := status == http.StatusOK, slices.Contains(strings.Fields(tenantOwners), caller); got != want {
			t.Errorf("%s: got %d %s, want allowed = %t", caller, status, text, want)
		}
	}
}

func (fakeClusterBackups) RestorePoint(_ context.Context, _, time string) (model.RestorePoint, error) {
	return model.RestorePoint{Time: time}, nil
}

func (fakeClusterBackups) PlanRecovery(_ context.Context, _ string, op model.ClusterRecoverOperation) (model.RecoveryPlan, error) {
	return model.RecoveryPlan{Operation: op, Replaced: []string{}, Losses: []string{}}, nil
}

func (f fakeClusterBackups) RecoverCluster(_ context.Context, id string, op model.ClusterRecoverOperation) (*model.Task, error) {
	return f.record("RecoverCluster " + id + " " + op.BackupID)
}
