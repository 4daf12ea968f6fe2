package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

// deletedColumns are for the backups of deleted clusters, which come from several projects.
var deletedColumns = slices.Concat(backupColumns, []column[types.ClusterBackup]{
	{"Project", func(b types.ClusterBackup) string { return b.ProjectName }},
	{"Expires", expiryText},
})

func expiryText(b types.ClusterBackup) string {
	if !b.Scheduled || b.ClusterDeletedTime == 0 {
		return ""
	}
	return timeText(b.ClusterDeletedTime + model.KeptAfterDeletion.Milliseconds())
}

// backupsOfDeleted returns those of all tenants, unless --tenant names one: a deleted tenant cannot be named.
func backupsOfDeleted(ctx context.Context, s *session, api *client.Client) ([]types.ClusterBackup, error) {
	if s.scope.tenantName == "" {
		return api.Backups.OfDeletedClusters(ctx)
	}

	tenant, err := s.scope.tenant(ctx)
	if err != nil {
		return nil, err
	}
	return api.Backups.OfDeletedClusters(ctx, client.Filter{Field: "tenantId", Value: tenant.ID})
}

// leftByDeletedProject returns the backups that a deleted project of the current tenant has left under the name of a
// backup or a cluster, oldest first. It returns none if the current project has a backup or a cluster of that name.
func leftByDeletedProject(ctx context.Context, s *session, name string) ([]types.ClusterBackup, error) {
	api, err := s.conn.api()
	if err != nil {
		return nil, err
	}
	isOther := func(b types.ClusterBackup) bool {
		return !strings.EqualFold(b.Name, name) && b.ClusterName != name && b.ClusterID != name
	}

	// The caller's own search reports why one of these lists fails.
	own, _ := clusterBackups.listAll(ctx, s)
	running, _ := clusters.listAll(ctx, s)
	if len(slices.DeleteFunc(own, isOther)) > 0 || len(withName(running, name, clusters.names)) > 0 {
		return nil, nil
	}
	tenant, _ := s.scope.tenant(ctx)
	existing, _ := api.Projects.List(ctx, tenant.ID)
	left, _ := api.Backups.OfDeletedClusters(ctx, client.Filter{Field: "tenantId", Value: tenant.ID})

	left = slices.DeleteFunc(left, func(b types.ClusterBackup) bool {
		return isOther(b) || slices.ContainsFunc(existing, func(p types.Project) bool { return p.ID == b.ProjectID })
	})
	if slices.ContainsFunc(left, func(b types.ClusterBackup) bool { return b.ClusterID != left[0].ClusterID }) {
		return nil, fmt.Errorf("several deleted clusters have backups under the name %q; pass an id from \"pleiad cluster backup list --deleted\"", name)
	}
	slices.SortFunc(left, func(a, b types.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	return left, nil
}
