package api

import (
	"context"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	operations "github.com/pleiad/pleiad/internal/rules/operation"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

func cancelRoute(s *server) {
	o := tasks.op("cancelTask", "POST /v1/tasks/{id}/cancel", "Cancel a task; needs the permission to start it, too")
	o.Description += " The canceled task ends with the error TaskCanceled. The answer is the task that undoes its work."
	act(s, o, tasks, func(ctx context.Context, id string) (*model.Task, error) {
		t, err := tasks.get(ctx, s.objects, id)
		if err != nil {
			return nil, err
		}
		if _, err := operations.CancelEffect(t); err != nil {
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
	route, id := operations.Named(t.Operation).Route, t.Entity.ID
	switch {
	case strings.Contains(route, "/projects/"):
		id = t.ProjectID
	case t.Operation == model.OpBackUpData: // of a VM or a disk
		return rightsOf(ctx).require(ctx, need(policy.Create, projects), t.ProjectID)
	case t.Operation == model.OpRestoreData:
		return rightsOf(ctx).require(ctx, need(policy.Grant, projects), t.ProjectID)
	case t.Operation == model.OpCreateBackup:
		b, err := clusterBackups.get(ctx, s.objects, id)
		if err != nil {
			return err
		}
		id = b.ClusterID
	}
	return rightsOf(ctx).require(ctx, ruleOf(route), id)
}
