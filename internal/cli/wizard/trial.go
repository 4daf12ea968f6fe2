package wizard

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// tryHost runs a trial node if the plan has one. With offer, it also asks a person.
func (r *run) tryHost(ctx context.Context, offer bool) error {
	wanted := r.plan.Trial || offer && r.Host.OfferTrial()
	if !wanted {
		return nil
	}

	host, err := r.chosenHost(ctx)
	if err != nil {
		return err
	}

	return r.Host.Try(ctx, r.server.API, *host, types.HostTrialSpec{ImageID: r.nodeImage.ID, SubnetID: r.subnetID})
}
