package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Zones is the service that manages availability zones.
type Zones interface {
	CreateZone(ctx context.Context, spec model.ZoneCreateSpec) (*model.Task, error)
	DeleteZone(ctx context.Context, id string) (*model.Task, error)
}

var zones = &noun[model.Zone]{
	description: description{tag: "availability zones", kind: "availability-zone", path: "/v1/availabilityzones", notFound: model.CodeAvailabilityZoneNotFound},
	source:      stored(store.Zones),
	head:        func(v *model.Zone) head { return headOf(&v.Meta) },
	place:       sharedPlace[model.Zone],
	filters: map[string]func(*model.Zone) []string{
		"name": value(func(v *model.Zone) string { return v.Name }),
	},
}

func zoneRoutes(s *server) {
	list(s, zones.op("listZones", "GET /v1/availabilityzones", "List availability zones"), zones, "name")
	create(s, zones.op("createZone", "POST /v1/availabilityzones", "Create an availability zone"), s.Zones.CreateZone)
	get(s, zones.op("getZone", "GET /v1/availabilityzones/{id}", "Show an availability zone"), zones)
	act(s, zones.op("deleteZone", "DELETE /v1/availabilityzones/{id}", "Delete an availability zone"), zones, s.Zones.DeleteZone)
	listIn(s, zones.op("listZoneTasks", "GET /v1/availabilityzones/{id}/tasks", "List the tasks of an availability zone"), zones, "entityId", tasks, "state")
}
