package wizard

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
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
	case !isNew && r.done(model.SetupHost):
		return r.skip(model.SetupHost)
	case !isNew && len(known) > 0:
		return r.blocked(model.SetupHost)
	}
	return r.Host.Register(ctx, r.server.API)
}

// hostIsNew reports whether the flags describe a host that is not registered.
func (r *run) hostIsNew(ctx context.Context, known []model.Host) (bool, error) {
	if !r.Host.HasAddress() {
		return false, nil
	}
	host, err := r.Host.Find(ctx, r.server.API, known)
	return host == nil, err
}

// inspectHost checks the host that the flags describe, or else the first one that is ready.
func (r *run) inspectHost(ctx context.Context) (none model.HostReport, _ error) {
	known, err := r.server.API.Hosts.All(ctx)
	if err != nil {
		return none, err
	}
	host, err := r.Host.Find(ctx, r.server.API, known)
	if err != nil {
		return none, err
	}
	if host == nil {
		i := slices.IndexFunc(known, func(h model.Host) bool { return h.State == model.HostReady })
		if i < 0 {
			return none, r.blocked(model.SetupHost)
		}
		host = &known[i]
	}
	return r.server.API.Hosts.Check(ctx, host.ID)
}
