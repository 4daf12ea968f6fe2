package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

func cancelRoute(s *server) {
	o := tasks.op("cancelTask", "POST /v1/tasks/{id}/cancel", "Cancel a task; needs the permission to start it, too")
	o.Description += " The canceled task ends with the error TaskCanceled. The answer is the task that undoes its work."
	act(s, o, tasks, func(ctx context.Context, id string) (*model.Task, error) {
		t, err := tasks.get(ctx, s.objects, id)
		if err != nil {
			return nil, err
		}
		if _, err := t.CancelEffect(); err != nil {
			return nil, err
		}
		if err := requireStarter(ctx, s, t); err != nil {
			return nil, err
		}
		return s.Tasks.CancelTask(ctx, id)
	})
}

// requireStarter applies the rule of the route that starts a task's operation.
func requireStarter(ctx context.Context, s *server, t *model.Task) error {
	require := func(pattern, id string) error { return rightsOf(ctx).require(ctx, ruleOf(pattern), id) }
	switch t.Operation {
	case model.OpCreateCluster:
		return require("POST /v1/projects/{id}/clusters", t.ProjectID)
	case model.OpCreateVM:
		return require("POST /v1/projects/{id}/vms", t.ProjectID)
	case model.OpCreateDisk:
		return require("POST /v1/projects/{id}/disks", t.ProjectID)
	case model.OpResizeCluster:
		return require("POST /v1/clusters/{id}/resize", t.Entity.ID)
	case model.OpChangeClusterVersion:
		return require("POST /v1/clusters/{id}/change_version", t.Entity.ID)
	case model.OpResumeCluster:
		return require("POST /v1/clusters/{id}/resume", t.Entity.ID)
	case model.OpUpdateCluster:
		return require("PATCH /v1/clusters/{id}", t.Entity.ID)
	case model.OpRunAction:
		return require("POST /v1/clusters/{id}/actions", t.Entity.ID)
	case model.OpRestartNode:
		return require("POST /v1/clusters/{id}/nodes/{node}/restart", t.Entity.ID)
	case model.OpReplaceNode:
		return require("POST /v1/clusters/{id}/nodes/{node}/replace", t.Entity.ID)
	case model.OpRollOutImage:
		return require("POST /v1/images/{id}/roll_out", t.Entity.ID)
	case model.OpEnterMaintenance:
		return require("POST /v1/hosts/{id}/enter_maintenance", t.Entity.ID)
	case model.OpCreateBackup:
		b, err := clusterBackups.get(ctx, s.objects, t.Entity.ID)
		if err != nil {
			return err
		}
		return require("POST /v1/clusters/{id}/backups", b.ClusterID)
	}
	return model.Errorf(model.CodeAccessForbidden, "no role may cancel a task of the operation %s", t.Operation)
}
