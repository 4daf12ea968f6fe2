package client

import (
	"context"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// PlanRecovery says what Recover would keep and lose.
func (b Backups) PlanRecovery(ctx context.Context, clusterID string, op model.ClusterRecoverOperation) (*model.RecoveryPlan, error) {
	query := url.Values{"survivors": {strings.Join(op.Survivors, ",")}, "backupId": {op.BackupID}}
	return get[model.RecoveryPlan](ctx, b.c, at("clusters", clusterID, "recovery")+"?"+query.Encode())
}

// Recover rebuilds a cluster that has lost its quorum, from surviving nodes or from a backup.
func (b Backups) Recover(ctx context.Context, clusterID string, op model.ClusterRecoverOperation) (*model.Task, error) {
	return b.c.create(ctx, at("clusters", clusterID, "recovery"), op)
}
