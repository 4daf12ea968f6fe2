package admission

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// creator returns the user who becomes the owner of a new cluster, or "" if nobody does.
func (c *Planner) creator(ctx context.Context) (string, error) {
	d, err := store.Lookup(c.Store, store.Deployments, deployment.ID, model.CodeDeploymentNotFound)
	if err != nil {
		return "", err
	}
	turnedOff := d.CreatorOwns != nil && !*d.CreatorOwns
	if user := tasks.UserOf(ctx); !turnedOff && user != model.FirstAdministrator { // that one needs no role
		return user, nil
	}
	return "", nil
}
