package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/internal/model"
)

// Clusters is the client for clusters.
type Clusters struct {
	objects[model.Cluster]
	roles
	c *Client
}

// List lists a project's clusters.
func (k Clusters) List(ctx context.Context, projectID string) ([]model.Cluster, error) {
	return all[model.Cluster](ctx, k.c, at("projects", projectID, "clusters"))
}

// Create creates a cluster in a project.
func (k Clusters) Create(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (*model.Task, error) {
	return k.c.create(ctx, at("projects", projectID, "clusters"), spec)
}

// Update changes the given settings of a cluster and keeps the others.
func (k Clusters) Update(ctx context.Context, id string, spec model.ClusterUpdateSpec) (*model.Task, error) {
	return k.c.update(ctx, at("clusters", id), spec)
}

// Resize changes the number of a cluster's workers, control plane nodes or etcd nodes.
func (k Clusters) Resize(ctx context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error) {
	return k.c.create(ctx, at("clusters", id, "resize"), op)
}

// ChangeVersion replaces a cluster's nodes with nodes of another image.
func (k Clusters) ChangeVersion(ctx context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error) {
	return k.c.create(ctx, at("clusters", id, "change_version"), op)
}

// Resume resumes a failed cluster from the step that failed.
func (k Clusters) Resume(ctx context.Context, id string) (*model.Task, error) {
	return k.c.create(ctx, at("clusters", id, "resume"), nil)
}

// TriggerMaintenance reconciles a cluster now.
func (k Clusters) TriggerMaintenance(ctx context.Context, id string) (*model.Task, error) {
	return k.c.create(ctx, at("clusters", id, "trigger_maintenance"), nil)
}

// VMs lists a cluster's nodes.
func (k Clusters) VMs(ctx context.Context, id string) ([]model.VM, error) {
	return all[model.VM](ctx, k.c, at("clusters", id, "vms"))
}

// Kubeconfig returns the kubeconfig of a cluster's administrator. It is a secret.
func (k Clusters) Kubeconfig(ctx context.Context, id string) ([]byte, error) {
	return k.file(ctx, at("clusters", id, "kubeconfig"))
}

// AccessFile returns one of the files that a user needs to reach a cluster. For a
// swarm these are ca.pem, cert.pem and key.pem. The file may be a secret.
func (k Clusters) AccessFile(ctx context.Context, id, name string) ([]byte, error) {
	return k.file(ctx, at("clusters", id, "access", name))
}

func (k Clusters) file(ctx context.Context, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, k.c.timeout)
	defer cancel()
	response, err := k.c.open(ctx, request{method: http.MethodGet, path: path})
	if err != nil {
		return nil, err
	}
	return readAnswer(response)
}
