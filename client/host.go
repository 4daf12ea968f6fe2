package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// Hosts is the client for hosts.
type Hosts struct {
	objects[types.Host]
	c *Client
}

// List lists the hosts of a deployment.
func (h Hosts) List(ctx context.Context, deploymentID string) ([]types.Host, error) {
	return all[types.Host](ctx, h.c, at("deployments", deploymentID, "hosts"))
}

// All lists the hosts of all deployments.
func (h Hosts) All(ctx context.Context) ([]types.Host, error) {
	deployments, err := h.c.Deployments.List(ctx)
	if err != nil {
		return nil, err
	}
	hosts := []types.Host{}
	for _, d := range deployments {
		some, err := h.List(ctx, d.ID)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, some...)
	}
	return hosts, nil
}

// Create registers a host with a deployment.
func (h Hosts) Create(ctx context.Context, deploymentID string, spec types.HostCreateSpec) (*types.Task, error) {
	return h.c.create(ctx, at("deployments", deploymentID, "hosts"), spec)
}

// Update changes how the server reaches a host.
func (h Hosts) Update(ctx context.Context, id string, spec types.HostUpdateSpec) (*types.Task, error) {
	return h.c.update(ctx, at("hosts", id), spec)
}

// Check reports what keeps the server from using a registered host.
func (h Hosts) Check(ctx context.Context, id string) (report types.HostReport, err error) {
	err = h.c.call(ctx, http.MethodPost, at("hosts", id, "check"), nil, &report)
	return report, err
}

// CheckNew is like Check for a host that is not registered.
func (h Hosts) CheckNew(ctx context.Context, spec types.HostCreateSpec) (report types.HostReport, err error) {
	err = h.c.call(ctx, http.MethodPost, at("host-checks"), spec, &report)
	return report, err
}

// Try runs a trial node on a host, and deletes it. The task's steps say what has worked.
func (h Hosts) Try(ctx context.Context, id string, spec types.HostTrialSpec) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "trial"), spec)
}

// Credentials returns the certificate and the SSH key that hosts must trust.
func (h Hosts) Credentials(ctx context.Context) (*types.HostCredentials, error) {
	return get[types.HostCredentials](ctx, h.c, at("host-credentials"))
}

// SetZone adds a host without an availability zone to one.
func (h Hosts) SetZone(ctx context.Context, id string, op types.HostSetAvailabilityZoneOperation) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "set_availability_zone"), op)
}

// Release lets all tenants use a machine on which one has been root.
func (h Hosts) Release(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "release"), nil)
}

// Provision refreshes the state of a host.
func (h Hosts) Provision(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "provision"), nil)
}

// Suspend stops the placement of VMs on a host.
func (h Hosts) Suspend(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "suspend"), nil)
}

// Resume allows the placement of VMs on a suspended host again.
func (h Hosts) Resume(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "resume"), nil)
}

// EnterMaintenance evacuates a host.
func (h Hosts) EnterMaintenance(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "enter_maintenance"), nil)
}

// ExitMaintenance ends the maintenance of a host.
func (h Hosts) ExitMaintenance(ctx context.Context, id string) (*types.Task, error) {
	return h.c.create(ctx, at("hosts", id, "exit_maintenance"), nil)
}

// VMs lists the VMs on a host.
func (h Hosts) VMs(ctx context.Context, id string) ([]types.VM, error) {
	return all[types.VM](ctx, h.c, at("hosts", id, "vms"))
}
