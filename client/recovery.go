package client

import (
	"context"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// PlanRecovery says what Recover would keep and lose.
func (b Backups) PlanRecovery(ctx context.Context, clusterID string, op types.ClusterRecoverOperation) (*types.RecoveryPlan, error) {
	query := url.Values{"survivors": {strings.Join(op.Survivors, ",")}, "backupId": {op.BackupID}}
	return get[types.RecoveryPlan](ctx, b.c, at("clusters", clusterID, "recovery")+"?"+query.Encode())
}

// RestorePoint returns the backup that restores a cluster to a time, or to "latest". Any of its backups names the cluster, which
// may be deleted.
func (b Backups) RestorePoint(ctx context.Context, backupID, time string) (*types.RestorePoint, error) {
	return get[types.RestorePoint](ctx, b.c, at("backups", backupID, "restore_point")+"?"+url.Values{"time": {time}}.Encode())
}

// Recover rebuilds a cluster that has lost its quorum, from surviving nodes or from a backup.
func (b Backups) Recover(ctx context.Context, clusterID string, op types.ClusterRecoverOperation) (*types.Task, error) {
	return b.c.create(ctx, at("clusters", clusterID, "recovery"), op)
}
