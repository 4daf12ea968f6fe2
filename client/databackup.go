package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// DataBackups is the client for the backups of VMs, disks and volumes.
type DataBackups struct {
	reader[types.DataBackup]
	c *Client
}

// List lists those that the caller may see. The filters are projectId, sourceId and name.
func (b DataBackups) List(ctx context.Context, filters ...Filter) ([]types.DataBackup, error) {
	return all[types.DataBackup](ctx, b.c, at("data-backups"), filters...)
}

// CreateOfVM backs up a VM with all its disks.
func (b DataBackups) CreateOfVM(ctx context.Context, vmID string, spec types.DataBackupCreateSpec) (*types.Task, error) {
	return b.c.create(ctx, at("vms", vmID, "backups"), spec)
}

// CreateOfDisk backs up a persistent disk or a cluster's volume.
func (b DataBackups) CreateOfDisk(ctx context.Context, diskID string, spec types.DataBackupCreateSpec) (*types.Task, error) {
	return b.c.create(ctx, at("disks", diskID, "backups"), spec)
}

// ScheduleVM replaces a VM's schedule.
func (b DataBackups) ScheduleVM(ctx context.Context, vmID string, schedule types.DataSchedule) (*types.Task, error) {
	return b.c.change(ctx, http.MethodPut, at("vms", vmID, "backup_schedule"), schedule)
}

// ScheduleDisk replaces a persistent disk's schedule.
func (b DataBackups) ScheduleDisk(ctx context.Context, diskID string, schedule types.DataSchedule) (*types.Task, error) {
	return b.c.change(ctx, http.MethodPut, at("disks", diskID, "backup_schedule"), schedule)
}

// Restore restores a backup, in place or as a copy.
func (b DataBackups) Restore(ctx context.Context, id string, spec types.DataRestoreSpec) (*types.Task, error) {
	return b.c.create(ctx, at("data-backups", id, "restore"), spec)
}

// RestoreNamespace restores one namespace in a cluster's backup, with its volumes.
func (b DataBackups) RestoreNamespace(ctx context.Context, clusterBackupID string, spec types.NamespaceRestoreSpec) (*types.Task, error) {
	return b.c.create(ctx, at("backups", clusterBackupID, "restore_namespace"), spec)
}

// Protect turns a backup's deletion protection on or off.
func (b DataBackups) Protect(ctx context.Context, id string, on bool) (*types.Task, error) {
	return b.c.change(ctx, http.MethodPatch, at("data-backups", id), types.ProtectionSpec{DeletionProtection: on})
}

// Delete deletes a backup, or cancels it if it is still running.
func (b DataBackups) Delete(ctx context.Context, id string) (*types.Task, error) {
	return b.c.remove(ctx, at("data-backups", id))
}

// Key returns the installation's key to all of them.
func (b DataBackups) Key(ctx context.Context) (*types.DataKey, error) {
	return get[types.DataKey](ctx, b.c, at("system", "backup-storage", "key"))
}
