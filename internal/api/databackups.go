package api

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// DataBackups is the service that takes the backups of VMs, disks and volumes.
type DataBackups interface {
	BackUpVM(ctx context.Context, id string, spec model.DataBackupCreateSpec) (*model.Task, error)
	BackUpDisk(ctx context.Context, id string, spec model.DataBackupCreateSpec) (*model.Task, error)
	ScheduleVM(ctx context.Context, id string, schedule model.DataSchedule) (*model.Task, error)
	ScheduleDisk(ctx context.Context, id string, schedule model.DataSchedule) (*model.Task, error)
	Protect(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error)
	Delete(ctx context.Context, id string) (*model.Task, error)
}

// DataRestores is the service that restores them.
type DataRestores interface {
	Restore(ctx context.Context, id string, spec model.DataRestoreSpec) (*model.Task, error)
	RestoreNamespace(ctx context.Context, id string, spec model.NamespaceRestoreSpec) (*model.Task, error)
}

// Repositories is the service that has their files.
type Repositories interface {
	Key(ctx context.Context) (model.DataKey, error)
	// ServeHTTP serves restic on a node. It refuses a request without the token of a running backup or restore.
	http.Handler
}

var dataBackups = &noun[model.DataBackup]{
	description: description{tag: "data-backups", kind: model.KindDataBackup, path: "/v1/data-backups", notFound: model.CodeBackupNotFound},
	source:      stored(store.DataBackups, "projectId"),
	head:        func(v *model.DataBackup) head { return headOf(&v.Meta) },
	place: func(v *model.DataBackup) place {
		return place{tenantID: v.TenantID, projectID: v.ProjectID, clusterID: v.ClusterID}
	},
	filters: map[string]func(*model.DataBackup) []string{
		"name":      value(func(v *model.DataBackup) string { return v.Name }),
		"projectId": value(func(v *model.DataBackup) string { return v.ProjectID }),
		"sourceId":  value(func(v *model.DataBackup) string { return v.SourceID }),
	},
	complete: func(v *model.DataBackup) { orEmpty(&v.Parts) },
}

func dataBackupRoutes(s *server) {
	n, service := dataBackups, s.DataBackups

	all := n.op("listDataBackups", "GET /v1/data-backups", "List the backups of VMs, disks and volumes, including those of deleted projects")
	list(s, all, n, "projectId", "sourceId", "name")
	get(s, n.op("getDataBackup", "GET /v1/data-backups/{id}", "Show a backup of a VM, a disk or volumes"), n)
	act(s, n.op("deleteDataBackup", "DELETE /v1/data-backups/{id}", "Delete a backup of a VM or a disk"), n, service.Delete)
	protectionRoute(s, n, "DataBackup", policy.Delete, service.Protect)

	change(s, n.op("backUpVM", "POST /v1/vms/{id}/backups", "Back up a VM with all its disks"), vms, service.BackUpVM)
	change(s, n.op("backUpDisk", "POST /v1/disks/{id}/backups", "Back up a persistent disk or a volume"), disks, service.BackUpDisk)
	change(s, n.op("setVMBackupSchedule", "PUT /v1/vms/{id}/backup_schedule", "Set when a VM is backed up"), vms, service.ScheduleVM)
	change(s, n.op("setDiskBackupSchedule", "PUT /v1/disks/{id}/backup_schedule", "Set when a disk is backed up"), disks, service.ScheduleDisk)

	change(s, n.op("restoreDataBackup", "POST /v1/data-backups/{id}/restore", "Restore a VM, a disk or volumes"), n, s.DataRestores.Restore)
	namespace := clusterBackups.op("restoreNamespace", "POST /v1/backups/{id}/restore_namespace", "Restore one namespace with its volumes")
	change(s, namespace, clusterBackups, s.DataRestores.RestoreNamespace)

	key := operation("getDataKey", "GET /v1/system/backup-storage/key", systemTag, "Show the key to the backups of VMs, disks and volumes")
	read(s, key, s.Repositories.Key)

	for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodDelete} {
		s.handle(method+" "+restic.Path+"{file...}", route{stream: true, quiet: true}, s.Repositories.ServeHTTP)
	}
}
