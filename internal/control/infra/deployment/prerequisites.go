package deployment

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/setup"
	"github.com/pleiad/pleiad/internal/store"
)

// Installation returns what operators have provided for clusters of a type, or of any type if
// clusterType is empty.
func (c Types) Installation(clusterType string) (in setup.Installation, _ error) {
	if clusterType != "" {
		t, err := c.Named(clusterType)
		if err != nil {
			return in, err
		}
		in.Type = t
	}
	dep, err := store.Lookup(c.Store, store.Deployments, ID, model.CodeDeploymentNotFound)
	if err != nil {
		return in, err
	}
	in.Enabled, in.Runs = dep.ClusterConfigurations, c.Ledger.Runs
	var err1, err2, err3 error
	in.Hosts, _, err1 = store.Hosts.List(c.Store, store.Query{})
	in.Subnets, _, err2 = store.Subnets.List(c.Store, store.Query{})
	in.Images, _, err3 = store.Images.List(c.Store, store.Query{})
	return in, errors.Join(err1, err2, err3)
}

// Missing completes the errors in absent, which a request for a cluster has met; subnet is the one
// it chose, or nil. Those who may view the system get all open steps in order, with their commands.
func (c Types) Missing(ctx context.Context, t model.ClusterType, p *model.Project, subnet *model.Subnet, absent []error) (missing []error, _ error) {
	if !tasks.IsForStaff(ctx) {
		return slices.Clone(absent), nil
	}
	in, err := c.Installation(string(t))
	if err != nil {
		return nil, err
	}
	in.Subnets = slices.DeleteFunc(slices.Clone(in.Subnets), func(s *model.Subnet) bool {
		return !subnets.MayUse(p, s) || subnet != nil && s.ID != subnet.ID
	})
	if host := in.Host(); !host.Done {
		missing = append(missing, errorOf(host, model.Errorf(model.CodeNoSuchResource, "")))
	}
	for _, err := range slices.Backward(absent) { // the image is chosen before the subnet
		e := model.AsError(err)
		if e.Data["step"] == model.SetupSubnet {
			missing = append(missing, errorOf(in.Subnet(), e))
			continue
		}
		if image := in.Image(); !image.Done {
			missing = append(missing, errorOf(image, model.Errorf(model.CodeImageNotFound, "")))
		}
		missing = append(missing, errorOf(in.ClusterType(), e))
	}
	return missing, nil
}

// errorOf puts the words of a step that is not done into an error.
func errorOf(step model.SetupStep, e *model.Error) *model.Error {
	if step.Done {
		return e
	}
	e.Message, e.Action = step.Message, step.Action
	if step.Command != "" {
		e = e.With("command", step.Command).WithAction("run: %s", step.Command)
	}
	return e.With("step", step.ID)
}
