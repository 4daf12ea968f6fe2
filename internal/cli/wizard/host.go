package wizard

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/client/types"
)

// hostStep registers the first host.
type hostStep struct{ *run }

func (r hostStep) ensureHost(ctx context.Context) error {
	if err := r.awaitEarlier(ctx, "CREATE_HOST"); err != nil {
		return err
	}
	known, err := r.server.API.Hosts.All(ctx)
	if err != nil {
		return err
	}
	isNew, err := r.hostIsNew(ctx, known)
	switch {
	case err != nil:
		return err
	case !isNew && r.done(types.SetupHost):
		return r.skip(types.SetupHost)
	case !isNew && len(known) > 0:
		return r.blocked(types.SetupHost)
	}
	return r.Host.Register(ctx, r.server.API)
}

// hostIsNew reports whether the flags describe a host that is not registered.
func (r *run) hostIsNew(ctx context.Context, known []types.Host) (bool, error) {
	if !r.Host.HasAddress() {
		return false, nil
	}
	host, err := r.Host.Find(ctx, r.server.API, known)
	return host == nil, err
}

// chosenHost returns the host that the flags describe, or else the first one that is ready.
func (r *run) chosenHost(ctx context.Context) (*types.Host, error) {
	known, err := r.server.API.Hosts.All(ctx)
	if err != nil {
		return nil, err
	}
	if host, err := r.Host.Find(ctx, r.server.API, known); err != nil || host != nil {
		return host, err
	}

	i := slices.IndexFunc(known, func(h types.Host) bool { return h.State == types.HostReady })
	if i < 0 {
		return nil, r.blocked(types.SetupHost)
	}
	return &known[i], nil
}

func (r *run) inspectHost(ctx context.Context) (none types.HostReport, _ error) {
	host, err := r.chosenHost(ctx)
	if err != nil {
		return none, err
	}
	return r.server.API.Hosts.Check(ctx, host.ID)
}
