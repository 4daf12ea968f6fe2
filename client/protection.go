package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// Protect turns a cluster's deletion protection on or off.
func (k Clusters) Protect(ctx context.Context, id string, on bool) (*types.Task, error) {
	return k.c.protect(ctx, at("clusters", id), on)
}

// Protect turns a VM's deletion protection on or off.
func (v VMs) Protect(ctx context.Context, id string, on bool) (*types.Task, error) {
	return v.c.protect(ctx, at("vms", id), on)
}

// Protect turns a disk's deletion protection on or off.
func (d Disks) Protect(ctx context.Context, id string, on bool) (*types.Task, error) {
	return d.c.protect(ctx, at("disks", id), on)
}

// Protect turns a backup's deletion protection on or off. A scheduled backup that gets it no longer expires.
func (b Backups) Protect(ctx context.Context, id string, on bool) (*types.Task, error) {
	return b.c.protect(ctx, at("backups", id), on)
}

// SetDefaultProtection decides whether a project's new clusters, VMs and disks get deletion protection.
func (p Projects) SetDefaultProtection(ctx context.Context, id string, on bool) (*types.Task, error) {
	return p.c.change(ctx, http.MethodPut, at("projects", id, "default_protection"), types.ProtectionSpec{DeletionProtection: on})
}

func (c *Client) protect(ctx context.Context, path string, on bool) (*types.Task, error) {
	return c.update(ctx, path, types.ProtectionSpec{DeletionProtection: on})
}
