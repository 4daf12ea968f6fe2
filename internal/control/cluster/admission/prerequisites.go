package admission

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// without notes that a request must do without the result of a setup step, so that planning can
// continue and find everything else that is missing.
func (r *Request) without(step string, err error) {
	r.absent = append(r.absent, model.AsError(err).With("step", step))
}

// prerequisites returns an error for each thing that operators must provide first.
func (r *Request) prerequisites(ctx context.Context) (shortages, error) {
	return r.types().Missing(ctx, r.kind.Type(), r.project, r.subnet, r.absent)
}

// refuseIncomplete returns one error for all missing prerequisites of a request.
func (r *Request) refuseIncomplete(ctx context.Context) error {
	missing, err := r.prerequisites(ctx)
	if err != nil {
		return err
	}
	e := model.AsError(missing.err())
	e.Code = model.AsError(r.absent[0]).Code // the code does not depend on who asks
	return e
}

// flavorAbsent returns the default flavor that enabling the cluster's type will create, or nil.
func (r *Request) flavorAbsent(flavorKind, name string) *model.Flavor {
	for _, f := range r.kind.Flavors() {
		if r.image.ID == "" && f.Kind == flavorKind && f.Name == name {
			return &model.Flavor{Name: f.Name, Kind: f.Kind, Cost: f.Cost}
		}
	}
	return nil
}
