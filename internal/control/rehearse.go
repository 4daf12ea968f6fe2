package control

import (
	"log/slog"

	"github.com/pleiad/pleiad/internal/control/files/rehearsal"
	"github.com/pleiad/pleiad/internal/store"
)

// Rehearsal is a controller whose operations have no effect outside its own store. It must not be run.
type Rehearsal struct {
	*Controller
	Store *store.Store
	World *rehearsal.World
}

// Rehearse returns a controller on a fork of the store.
func (c *Controller) Rehearse() Rehearsal {
	cfg := c.config
	cfg.Store, cfg.Logger, cfg.AuditExport = cfg.Store.Fork(), slog.New(slog.DiscardHandler), nil
	cfg.Connectors = rehearsal.Offline(cfg.Connectors, cfg.Store)
	cfg.Images, cfg.Peers, cfg.TryPasswords = nil, nil, false
	forked := New(cfg)
	forked.Buckets.Offline = true
	forked.Nodes.Tracker.Mirror(c.Nodes.Tracker)

	world := &rehearsal.World{Core: forked.Clusters.Core, Writer: forked.Clusters.Writer, Images: forked.Images, Losses: forked.Losses}
	return Rehearsal{forked, cfg.Store, world}
}
