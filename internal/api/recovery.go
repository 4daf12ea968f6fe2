package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

func recoveryRoutes(s *server) {
	type input struct {
		ID        string   `path:"id"`
		Survivors []string `query:"survivors" maxItems:"2" doc:"Names of the nodes whose data is kept, separated by commas."`
		BackupID  string   `query:"backupId" maxLength:"64" doc:"Backup to load, even if a node has survived."`
	}
	o := clusters.op("planClusterRecovery", "GET /v1/clusters/{id}/recovery", "Show what the recovery of a lost quorum would keep and lose")
	huma.Register(s.huma, o, func(ctx context.Context, in *input) (*answer[model.RecoveryPlan], error) {
		plan, err := planRecovery(ctx, s, in.ID, model.ClusterRecoverOperation{Survivors: in.Survivors, BackupID: in.BackupID})
		return answered(ctx, s, plan, err)
	})
	change(s, clusters.op("recoverCluster", "POST /v1/clusters/{id}/recovery", "Rebuild a cluster that has lost its quorum"), clusters, s.ClusterBackups.RecoverCluster)
}

func planRecovery(ctx context.Context, s *server, id string, op model.ClusterRecoverOperation) (none model.RecoveryPlan, _ error) {
	if _, err := clusters.find(ctx, s.objects, id); err != nil {
		return none, err
	}
	if err := rightsOf(ctx).requireReferences(ctx, op); err != nil {
		return none, err
	}
	return s.ClusterBackups.PlanRecovery(ctx, id, op)
}
