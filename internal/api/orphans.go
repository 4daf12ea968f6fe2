package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Orphans is the service that manages orphans.
type Orphans interface {
	// RemoveOrphan allows the controller to remove an orphan from its host, even if the
	// orphan is held.
	RemoveOrphan(ctx context.Context, id string) (*model.Task, error)
}

var orphans = &noun[model.Orphan]{
	description: description{tag: "orphans", kind: "orphan", path: "/v1/orphans", notFound: model.CodeOrphanNotFound},
	source:      stored(store.Orphans),
	head:        func(v *model.Orphan) head { return headOf(&v.Meta) },
	filters: map[string]func(*model.Orphan) []string{
		"hostId": value(func(v *model.Orphan) string { return v.HostID }),
	},
	complete: func(v *model.Orphan) {
		if v.VM != nil {
			vm := vms.present(v.VM)
			v.VM = &vm
		}
	},
}

func orphanRoutes(s *server) {
	list(s, orphans.op("listOrphans", "GET /v1/orphans", "List VMs that were left behind on hosts"), orphans, "hostId")
	get(s, orphans.op("getOrphan", "GET /v1/orphans/{id}", "Show an orphan"), orphans)
	act(s, orphans.op("removeOrphan", "DELETE /v1/orphans/{id}", "Remove an orphan from its host"), orphans, s.Orphans.RemoveOrphan)
}
