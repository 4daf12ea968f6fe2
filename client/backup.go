package client

import (
	"context"
	"io"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// Backups is the client for the backups of clusters.
type Backups struct {
	reader[types.ClusterBackup]
	c *Client
}

// List lists a project's backups, including those of deleted clusters.
func (b Backups) List(ctx context.Context, projectID string) ([]types.ClusterBackup, error) {
	return all[types.ClusterBackup](ctx, b.c, at("projects", projectID, "backups"))
}

// OfCluster lists the backups of a cluster.
func (b Backups) OfCluster(ctx context.Context, clusterID string) ([]types.ClusterBackup, error) {
	return all[types.ClusterBackup](ctx, b.c, at("clusters", clusterID, "backups"))
}

// OfDeletedClusters lists the backups of deleted clusters, also those of deleted projects. The filter is tenantId.
func (b Backups) OfDeletedClusters(ctx context.Context, filters ...Filter) ([]types.ClusterBackup, error) {
	return all[types.ClusterBackup](ctx, b.c, at("backups"), append([]Filter{{Field: "clusterDeleted", Value: "true"}}, filters...)...)
}

// Create backs up a cluster.
func (b Backups) Create(ctx context.Context, clusterID string, spec types.ClusterBackupCreateSpec) (*types.Task, error) {
	return b.c.create(ctx, at("clusters", clusterID, "backups"), spec)
}

// Delete deletes a backup, or cancels it if it is still running.
func (b Backups) Delete(ctx context.Context, id string) (*types.Task, error) {
	return b.c.remove(ctx, at("backups", id))
}

// Restore returns a cluster to the state in one of its backups.
func (b Backups) Restore(ctx context.Context, clusterID, id string) (*types.Task, error) {
	return b.RestoreTo(ctx, clusterID, id, "")
}

// RestoreTo is like Restore, and then replays the cluster's changes up to a time, or "latest".
func (b Backups) RestoreTo(ctx context.Context, clusterID, id, time string) (*types.Task, error) {
	return b.RestoreWith(ctx, clusterID, types.ClusterRestoreOperation{BackupID: id, Time: time})
}

// RestoreWith is like Restore, with all options.
func (b Backups) RestoreWith(ctx context.Context, clusterID string, op types.ClusterRestoreOperation) (*types.Task, error) {
	return b.c.create(ctx, at("clusters", clusterID, "restore"), op)
}

// Download streams the content of a backup, which the caller must close. Only ctx limits the call.
func (b Backups) Download(ctx context.Context, id string) (io.ReadCloser, error) {
	return b.c.download(ctx, at("backups", id, "content"))
}

// SetSchedule replaces a cluster's schedule.
func (b Backups) SetSchedule(ctx context.Context, clusterID string, schedule types.BackupSchedule) (*types.Task, error) {
	return b.c.change(ctx, http.MethodPut, at("clusters", clusterID, "backup_schedule"), schedule)
}

// Test restores a cluster's newest backup away from its data. The task fails unless that works.
func (b Backups) Test(ctx context.Context, clusterID string) (*types.Task, error) {
	return b.c.create(ctx, at("clusters", clusterID, "restore_tests"), nil)
}
