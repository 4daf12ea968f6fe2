package api

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Deleted is the service that restores and purges what deletions have kept.
type Deleted interface {
	Restore(ctx context.Context, id string, spec model.DeletedRestoreSpec) (*model.Task, error)
	Purge(ctx context.Context, id string) (*model.Task, error)
	// Source says where a deleted cluster would get its data from.
	Source(id string) (string, error)
}

var deleted = &noun[model.Deleted]{
	description: description{tag: "deleted", kind: "deleted", path: "/v1/deleted", notFound: model.CodeDeletedNotFound},
	source:      stored(store.Deleted, "projectId", "tenantId"),
	head:        func(v *model.Deleted) head { return headOf(&v.Meta) },
	place: func(v *model.Deleted) place {
		return place{tenantID: v.TenantID, projectID: v.ProjectID, owners: v.Owners}
	},
	filters: map[string]func(*model.Deleted) []string{
		"name":      value(func(v *model.Deleted) string { return v.Name }),
		"object":    value(func(v *model.Deleted) string { return v.Object }),
		"projectId": value(func(v *model.Deleted) string { return v.ProjectID }),
		"tenantId":  value(func(v *model.Deleted) string { return v.TenantID }),
	},
	relate: func(_ context.Context, from objects, v *model.Deleted) (err error) {
		v.Source, err = from.deleted.Source(v.ID)
		return err
	},
}

func deletedRoutes(s *server) {
	n := deleted
	all := n.op("listDeleted", "GET /v1/deleted", "List the clusters, VMs and disks whose deletion can be undone")
	list(s, all, n, "projectId", "tenantId", "object", "name")
	get(s, n.op("getDeleted", "GET /v1/deleted/{id}", "Show a deleted cluster, VM or disk"), n)
	act(s, n.op("purgeDeleted", "DELETE /v1/deleted/{id}", "Delete for good what a deletion has kept"), n, s.Deleted.Purge)

	o := n.op("restoreDeleted", "POST /v1/deleted/{id}/restore", "Undo a deletion")
	o.Description += ` For another project, it also needs "use", and "create" there. The task names the new object.`
	change(s, o, n, func(ctx context.Context, id string, spec model.DeletedRestoreSpec) (*model.Task, error) {
		if err := requireTarget(ctx, s, id, spec.ProjectID); err != nil {
			return nil, err
		}
		return s.Deleted.Restore(ctx, id, spec)
	})
}

// requireTarget lets only owners take data to another project.
func requireTarget(ctx context.Context, s *server, id, projectID string) error {
	found, err := deleted.get(ctx, s.objects, id)
	if err != nil || cmp.Or(projectID, found.ProjectID) == found.ProjectID {
		return err
	}

	return rightsOf(ctx).require(ctx, need(policy.Use, deleted), id)
}
