package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Flavors is the service that manages flavors.
type Flavors interface {
	CreateFlavor(ctx context.Context, spec model.FlavorCreateSpec) (*model.Task, error)
	DeleteFlavor(ctx context.Context, id string) (*model.Task, error)
}

var flavors = &noun[model.Flavor]{
	description: description{tag: "flavors", kind: "flavor", path: "/v1/flavors", notFound: model.CodeFlavorNotFound},
	source:      stored(store.Flavors, "kind"),
	head:        func(v *model.Flavor) head { return head{&v.ID, nil, &v.SelfLink, v.Name, &v.Warnings, nil} },
	place:       sharedPlace[model.Flavor],
	filters: map[string]func(*model.Flavor) []string{
		"name": value(func(v *model.Flavor) string { return v.Name }),
		"kind": value(func(v *model.Flavor) string { return v.Kind }),
	},
	complete: func(v *model.Flavor) {
		orEmpty(&v.Cost)
		v.Warnings = costWarnings(v.Cost)
	},
}

func flavorRoutes(s *server) {
	list(s, flavors.op("listFlavors", "GET /v1/flavors", "List flavors"), flavors, "name", "kind")
	create(s, flavors.op("createFlavor", "POST /v1/flavors", "Create a flavor"), s.Flavors.CreateFlavor)
	get(s, flavors.op("getFlavor", "GET /v1/flavors/{id}", "Show a flavor"), flavors)
	act(s, flavors.op("deleteFlavor", "DELETE /v1/flavors/{id}", "Delete a flavor"), flavors, s.Flavors.DeleteFlavor)
	listIn(s, flavors.op("listFlavorTasks", "GET /v1/flavors/{id}/tasks", "List the tasks of a flavor"), flavors, "entityId", tasks, "state")
}
