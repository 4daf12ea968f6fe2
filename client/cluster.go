package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Clusters is the client for clusters.
type Clusters struct {
	objects[types.Cluster]
	roles
	c *Client
}

// List lists a project's clusters.
func (k Clusters) List(ctx context.Context, projectID string) ([]types.Cluster, error) {
	return all[types.Cluster](ctx, k.c, at("projects", projectID, "clusters"))
}

// Create creates a cluster in a project.
func (k Clusters) Create(ctx context.Context, projectID string, spec types.ClusterCreateSpec) (*types.Task, error) {
	return k.c.create(ctx, at("projects", projectID, "clusters"), spec)
}

// Preview shows what Create would do, and changes nothing.
func (k Clusters) Preview(ctx context.Context, projectID string, spec types.ClusterCreateSpec) (*types.ClusterPreview, error) {
	return post[types.ClusterPreview](ctx, k.c, at("projects", projectID, "cluster-previews")+"?incomplete=true", spec)
}

// Update changes the given settings of a cluster and keeps the others.
func (k Clusters) Update(ctx context.Context, id string, spec types.ClusterUpdateSpec) (*types.Task, error) {
	return k.c.update(ctx, at("clusters", id), spec)
}

// Resize changes the number of nodes of one of a cluster's roles.
func (k Clusters) Resize(ctx context.Context, id string, op types.ClusterResizeOperation) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "resize"), op)
}

// ChangeVersion replaces a cluster's nodes with nodes of another image.
func (k Clusters) ChangeVersion(ctx context.Context, id string, op types.ClusterChangeVersionOperation) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "change_version"), op)
}

// CheckUpgrade looks for what stands in the way of ChangeVersion. Its task fails if it finds something.
func (k Clusters) CheckUpgrade(ctx context.Context, id string, spec types.ClusterUpgradeCheckSpec) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "check_upgrade"), spec)
}

// ChangeAddOns enables, disables or configures add-ons of a cluster.
func (k Clusters) ChangeAddOns(ctx context.Context, id string, change types.AddOnChange) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "add-ons"), change)
}

// Resume resumes a failed cluster from the step that failed.
func (k Clusters) Resume(ctx context.Context, id string) (*types.Task, error) {
	return k.ResumeWith(ctx, id, types.DrainOptions{})
}

// ResumeWith is like Resume. The options that are set override those of the failed task.
func (k Clusters) ResumeWith(ctx context.Context, id string, drain types.DrainOptions) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "resume")+drainQuery(drain), nil)
}

// TriggerMaintenance reconciles a cluster now.
func (k Clusters) TriggerMaintenance(ctx context.Context, id string) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "trigger_maintenance"), nil)
}

// DeleteWithVolumes deletes a cluster, its volumes and their snapshots. Delete keeps them.
func (k Clusters) DeleteWithVolumes(ctx context.Context, id string) (*types.Task, error) {
	return k.DeleteWith(ctx, id, types.ClusterDeleteOptions{Volumes: true})
}

// DeleteWith is like Delete, with options.
func (k Clusters) DeleteWith(ctx context.Context, id string, o types.ClusterDeleteOptions) (*types.Task, error) {
	return k.c.remove(ctx, at("clusters", id)+o.Query())
}

// RunAction starts an action of a cluster's type.
func (k Clusters) RunAction(ctx context.Context, id string, spec types.ClusterActionSpec) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "actions"), spec)
}

// Keys lists the keys of a cluster that can be rotated.
func (k Clusters) Keys(ctx context.Context, id string) (*types.ClusterKeys, error) {
	return get[types.ClusterKeys](ctx, k.c, at("clusters", id, "keys"))
}

// RotateKeys begins or continues the rotation of a cluster's keys.
func (k Clusters) RotateKeys(ctx context.Context, id string, spec types.KeyRotationSpec) (*types.Task, error) {
	return k.c.create(ctx, at("clusters", id, "keys", "rotate"), spec)
}

// CreateLogin creates a login for an application. Only this answer has its password.
func (k Clusters) CreateLogin(ctx context.Context, id string, spec types.ClusterLoginSpec) (*types.IssuedLogin, error) {
	return post[types.IssuedLogin](ctx, k.c, at("clusters", id, "logins"), spec)
}

// DeleteLogin revokes the login of an application.
func (k Clusters) DeleteLogin(ctx context.Context, id, name string) (*types.Task, error) {
	return k.c.remove(ctx, at("clusters", id, "logins", name))
}

// VMs lists a cluster's nodes.
func (k Clusters) VMs(ctx context.Context, id string) ([]types.VM, error) {
	return all[types.VM](ctx, k.c, at("clusters", id, "vms"))
}

// Check lists what is wrong with a cluster, and what to do about it.
func (k Clusters) Check(ctx context.Context, id string) (*types.HealthReport, error) {
	return get[types.HealthReport](ctx, k.c, at("clusters", id, "health"))
}

// History lists what happened to a cluster, the newest event first.
func (k Clusters) History(ctx context.Context, id string) ([]types.ClusterEvent, error) {
	return all[types.ClusterEvent](ctx, k.c, at("clusters", id, "history"))
}

// Credential creates a short-lived credential with the caller's rights in a cluster.
func (k Clusters) Credential(ctx context.Context, id string) (*types.ClusterCredential, error) {
	return post[types.ClusterCredential](ctx, k.c, at("clusters", id, "credentials"), nil)
}

// BreakGlass creates a certificate with full access to a cluster, for emergencies.
func (k Clusters) BreakGlass(ctx context.Context, id string, spec types.BreakGlassSpec) (*types.ClusterCredential, error) {
	return post[types.ClusterCredential](ctx, k.c, at("clusters", id, "break_glass"), spec)
}
