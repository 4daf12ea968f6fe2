package api

import (
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

var replicas = &noun[model.Replica]{
	description: description{tag: "system", kind: "replica", path: "/v1/replicas", notFound: model.CodeReplicaNotFound},
	source:      stored(store.Replicas),
	head:        func(v *model.Replica) head { return headOf(&v.Meta) },
	place:       sharedPlace[model.Replica],
	complete: func(v *model.Replica) {
		orEmpty(&v.Endpoints)
		orEmpty(&v.Shards)
		v.MachineIDs = nil
	},
}

func replicaRoutes(s *server) {
	list(s, replicas.op("listReplicas", "GET /v1/replicas", "List the servers of this installation"), replicas)
	get(s, replicas.op("getReplica", "GET /v1/replicas/{id}", "Show a server of this installation"), replicas)
}
