package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Subnets is the service that manages subnets.
type Subnets interface {
	CreateSubnet(ctx context.Context, spec model.SubnetCreateSpec) (*model.Task, error)
	UpdateSubnet(ctx context.Context, id string, spec model.SubnetUpdateSpec) (*model.Task, error)
	DeleteSubnet(ctx context.Context, id string) (*model.Task, error)
	SetDefaultSubnet(ctx context.Context, id string) (*model.Task, error)
	SetPortGroups(ctx context.Context, subnetID string, portGroups []string) (*model.Task, error)
}

var subnets = &noun[model.Subnet]{
	description: description{tag: "subnets", kind: "subnet", path: "/v1/subnets", notFound: model.CodeNetworkNotFound},
	source:      stored(store.Subnets),
	head:        func(v *model.Subnet) head { return headOf(&v.Meta) },
	place: func(v *model.Subnet) place {
		return place{tenantID: v.TenantID, projectID: v.ProjectID, shared: v.TenantID == ""}
	},
	filters: map[string]func(*model.Subnet) []string{
		"name": value(func(v *model.Subnet) string { return v.Name }),
	},
	complete: func(v *model.Subnet) { orEmpty(&v.PortGroups.Names) },
}

func subnetRoutes(s *server) {
	list(s, subnets.op("listSubnets", "GET /v1/subnets", "List subnets"), subnets, "name")
	create(s, subnets.op("createSubnet", "POST /v1/subnets", "Create a subnet"), s.Subnets.CreateSubnet)
	get(s, subnets.op("getSubnet", "GET /v1/subnets/{id}", "Show a subnet"), subnets)
	act(s, subnets.op("deleteSubnet", "DELETE /v1/subnets/{id}", "Delete a subnet"), subnets, s.Subnets.DeleteSubnet)
	change(s, subnets.op("updateSubnet", "PATCH /v1/subnets/{id}", "Rename a subnet, move its gateway, or set the address range of a subnet that has none"), subnets, s.Subnets.UpdateSubnet)
	change(s, subnets.op("setPortGroups", "POST /v1/subnets/{id}/set_portgroups", "Replace the host networks of a subnet"), subnets, names(s.Subnets.SetPortGroups))
	act(s, subnets.op("setDefaultSubnet", "POST /v1/subnets/{id}/set_default", "Make a subnet the default of its owner"), subnets, s.Subnets.SetDefaultSubnet)
}
