package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Deployments is the client for deployments. There is exactly one: the installation itself.
type Deployments struct {
	reader[types.Deployment]
	securityGroups
	roles
	c *Client
}

// List lists the deployments.
func (d Deployments) List(ctx context.Context) ([]types.Deployment, error) {
	return all[types.Deployment](ctx, d.c, at("deployments"))
}

// Size counts the objects of a deployment.
func (d Deployments) Size(ctx context.Context, id string) (*types.DeploymentSize, error) {
	return get[types.DeploymentSize](ctx, d.c, at("deployments", id, "size"))
}

// VMs lists all VMs.
func (d Deployments) VMs(ctx context.Context, id string) ([]types.VM, error) {
	return all[types.VM](ctx, d.c, at("deployments", id, "vms"))
}

// Update changes the given settings of a deployment and keeps the others.
func (d Deployments) Update(ctx context.Context, id string, spec types.DeploymentUpdateSpec) (*types.Task, error) {
	return d.c.update(ctx, at("deployments", id), spec)
}

// EnableClusterType enables a cluster type with a node image.
func (d Deployments) EnableClusterType(ctx context.Context, id string, spec types.ClusterConfigurationSpec) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "enable_cluster_type"), spec)
}

// DisableClusterType disables a cluster type.
func (d Deployments) DisableClusterType(ctx context.Context, id string, spec types.ClusterConfigurationSpec) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "disable_cluster_type"), spec)
}

// Pause makes the server refuse all changes.
func (d Deployments) Pause(ctx context.Context, id string) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "pause_system"), nil)
}

// PauseBackgroundTasks stops cleanup, automatic restores, autoscaling and the filling of warm pools.
func (d Deployments) PauseBackgroundTasks(ctx context.Context, id string) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "pause_background_tasks"), nil)
}

// Resume ends either pause.
func (d Deployments) Resume(ctx context.Context, id string) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "resume_system"), nil)
}

// SetImageDatastores replaces the datastores that hold images.
func (d Deployments) SetImageDatastores(ctx context.Context, id string, names []string) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "set_image_datastores"), items(names))
}

// SyncHosts refreshes the state of all hosts.
func (d Deployments) SyncHosts(ctx context.Context, id string) (*types.Task, error) {
	return d.c.create(ctx, at("deployments", id, "sync_hosts_config"), nil)
}
