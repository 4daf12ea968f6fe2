package api

import (
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

var datastores = &noun[model.Datastore]{
	description: description{tag: "datastores", kind: "datastore", path: "/v1/datastores", notFound: model.CodeDatastoreNotFound},
	source:      stored(store.Datastores),
	head:        func(v *model.Datastore) head { return headOf(&v.Meta) },
	filters: map[string]func(*model.Datastore) []string{
		"tag": func(v *model.Datastore) []string { return v.Tags },
	},
}

func datastoreRoutes(s *server) {
	list(s, datastores.op("listDatastores", "GET /v1/datastores", "List datastores"), datastores, "tag")
	get(s, datastores.op("getDatastore", "GET /v1/datastores/{id}", "Show a datastore"), datastores)
}
