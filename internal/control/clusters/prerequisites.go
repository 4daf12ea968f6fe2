package clusters

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/deployment"
	"github.com/pleiad/pleiad/internal/control/subnets"
	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/setup"
	"github.com/pleiad/pleiad/internal/store"
)

// Installation returns what operators have provided for clusters of a type, or of any type if
// clusterType is empty.
func (c *Core) Installation(clusterType string) (in setup.Installation, _ error) {
	if clusterType != "" {
		k, err := c.kindNamed(clusterType)
		if err != nil {
			return in, err
		}
		in.Type = k.Type()
	}
	dep, err := store.Lookup(c.Store, store.Deployments, deployment.ID, model.CodeDeploymentNotFound)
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

// without notes that a request must do without the result of a setup step, so that planning can
// continue and find everything else that is missing.
func (r *request) without(step string, err error) {
	r.absent = append(r.absent, model.AsError(err).With("step", step))
}

// prerequisites returns an error for each thing that operators must provide first, in the order
// of the setup. Those who may view the system also get the commands.
func (r *request) prerequisites(ctx context.Context) (missing shortages, _ error) {
	if !tasks.IsForStaff(ctx) {
		return slices.Clone(r.absent), nil
	}
	in, err := r.Installation(string(r.kind.Type()))
	if err != nil {
		return nil, err
	}
	in.Subnets = slices.DeleteFunc(slices.Clone(in.Subnets), func(s *model.Subnet) bool {
		return !subnets.MayUse(r.project, s) || r.subnet != nil && s.ID != r.subnet.ID
	})
	if host := in.Host(); !host.Done {
		missing = append(missing, errorOf(host, model.Errorf(model.CodeNoSuchResource, "")))
	}
	for _, err := range slices.Backward(r.absent) { // the image is chosen before the subnet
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
		e.With("command", step.Command).WithAction("run: %s", step.Command)
	}
	return e.With("step", step.ID)
}

// refuseIncomplete returns one error for all missing prerequisites of a request.
func (r *request) refuseIncomplete(ctx context.Context) error {
	missing, err := r.prerequisites(ctx)
	if err != nil {
		return err
	}
	e := model.AsError(missing.err())
	e.Code = model.AsError(r.absent[0]).Code // the code does not depend on who asks
	return e
}

// flavorAbsent returns the default flavor that enabling the cluster's type will create, or nil.
func (r *request) flavorAbsent(flavorKind, name string) *model.Flavor {
	for _, f := range r.kind.Flavors() {
		if r.image.ID == "" && f.Kind == flavorKind && f.Name == name {
			return &model.Flavor{Name: f.Name, Kind: f.Kind, Cost: f.Cost}
		}
	}
	return nil
}
