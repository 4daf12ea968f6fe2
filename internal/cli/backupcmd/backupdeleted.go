package backupcmd

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// deletedColumns are for the backups of deleted clusters, which come from several projects.
var deletedColumns = slices.Concat(nouns.BackupColumns, []kit.Column[types.ClusterBackup]{
	{"Project", func(b types.ClusterBackup) string { return b.ProjectName }},
	{"Expires", nouns.ExpiryText},
})

// backupsOfDeleted returns those of all tenants, unless --tenant names one: a deleted tenant cannot be named.
func backupsOfDeleted(ctx context.Context, s *kit.Session, api *client.Client) ([]types.ClusterBackup, error) {
	if s.Scope.TenantName == "" {
		return api.Backups.OfDeletedClusters(ctx)
	}

	tenant, err := s.Scope.Tenant(ctx)
	if err != nil {
		return nil, err
	}
	return api.Backups.OfDeletedClusters(ctx, client.Filter{Field: "tenantId", Value: tenant.ID})
}
