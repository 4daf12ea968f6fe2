package client

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/client/types"
)

// VMs is the client for VMs, including the nodes of clusters.
type VMs struct {
	objects[types.VM]
	roles
	c *Client
}

// List lists a project's VMs.
func (v VMs) List(ctx context.Context, projectID string) ([]types.VM, error) {
	return all[types.VM](ctx, v.c, at("projects", projectID, "vms"))
}

// Create creates a VM in a project.
func (v VMs) Create(ctx context.Context, projectID string, spec types.VMCreateSpec) (*types.Task, error) {
	return v.c.create(ctx, at("projects", projectID, "vms"), spec)
}

// Start starts a stopped VM.
func (v VMs) Start(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "start"), nil)
}

// Stop shuts a VM down, by force if it does not react.
func (v VMs) Stop(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "stop"), nil)
}

// Restart shuts a VM down and starts it again.
func (v VMs) Restart(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "restart"), nil)
}

// Suspend suspends a VM and keeps its memory.
func (v VMs) Suspend(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "suspend"), nil)
}

// Resume resumes a suspended VM.
func (v VMs) Resume(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "resume"), nil)
}

// Resize changes the flavor of a stopped VM.
func (v VMs) Resize(ctx context.Context, id string, op types.VMResizeOperation) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "resize"), op)
}

// AttachDisk attaches a persistent disk to a VM.
func (v VMs) AttachDisk(ctx context.Context, id string, op types.VMDiskOperation) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "attach_disk"), op)
}

// DetachDisk detaches a persistent disk from a VM.
func (v VMs) DetachDisk(ctx context.Context, id string, op types.VMDiskOperation) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "detach_disk"), op)
}

// AttachISO streams an ISO image to the server and inserts it into a VM's drive.
func (v VMs) AttachISO(ctx context.Context, id, name string, body io.Reader) (*types.Task, error) {
	return v.c.upload(ctx, at("vms", id, "attach_iso"), nil, name, body)
}

// DetachISO ejects the ISO image from a VM's drive.
func (v VMs) DetachISO(ctx context.Context, id string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "detach_iso"), nil)
}

// SetMetadata replaces a VM's metadata.
func (v VMs) SetMetadata(ctx context.Context, id string, metadata map[string]string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "set_metadata"), types.VMMetadata{Metadata: metadata})
}

// AddTag adds a tag to a VM.
func (v VMs) AddTag(ctx context.Context, id, tag string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "tags"), types.Tag{Value: tag})
}

// CreateImage creates an image from a stopped VM.
func (v VMs) CreateImage(ctx context.Context, id string, spec types.ImageCreateSpec) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "create_image"), spec)
}

// ConsoleTicket returns a completed task. Its ResourceProperties are a ticket for
// the VM's console, which is a secret.
func (v VMs) ConsoleTicket(ctx context.Context, id string) (*types.Task, error) {
	return get[types.Task](ctx, v.c, at("vms", id, "mks_ticket"))
}

// Networks returns a completed task. Its ResourceProperties are the VM's network connections.
func (v VMs) Networks(ctx context.Context, id string) (*types.Task, error) {
	return get[types.Task](ctx, v.c, at("vms", id, "subnets"))
}

// SetAllowedSources says who may connect to a VM. An empty list allows everybody.
func (v VMs) SetAllowedSources(ctx context.Context, id, list string) (*types.Task, error) {
	return v.c.create(ctx, at("vms", id, "set_allowed_sources"), types.AllowedSourcesSpec{AllowedSources: list})
}
