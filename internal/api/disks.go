package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Disks is the service that manages persistent disks.
type Disks interface {
	CreateDisk(ctx context.Context, projectID string, spec model.DiskCreateSpec) (*model.Task, error)
	ResizeDisk(ctx context.Context, id string, op model.DiskResizeOperation) (*model.Task, error)
	CopyDisk(ctx context.Context, id string, spec model.DiskCopySpec) (*model.Task, error)
	AssignDisk(ctx context.Context, id string, op model.DiskAssignOperation) (*model.Task, error)
	DeleteDisk(ctx context.Context, id string) (*model.Task, error)
}

var disks = &noun[model.Disk]{
	description: description{tag: "disks", kind: "persistent-disk", path: "/v1/disks", notFound: model.CodeDiskNotFound},
	source:      stored(store.Disks, "projectId"),
	head:        func(v *model.Disk) head { return headOf(&v.Meta) },
	conditions:  func(v *model.Disk) *[]model.Condition { return &v.Conditions },
	place:       func(v *model.Disk) place { return place{projectID: v.ProjectID, disk: v} },
	filters: map[string]func(*model.Disk) []string{
		"name":      value(func(v *model.Disk) string { return v.Name }),
		"projectId": value(func(v *model.Disk) string { return v.ProjectID }),
	},
	complete: func(v *model.Disk) {
		orEmpty(&v.Cost)
		orEmpty(&v.VMs)
	},
}

func diskRoutes(s *server) {
	listIn(s, disks.op("listDisks", "GET /v1/projects/{id}/disks", "List the persistent disks of a project"), projects, "projectId", disks, "name")
	change(s, disks.op("createDisk", "POST /v1/projects/{id}/disks", "Create a persistent disk"), projects,
		protectingNew(s, func(spec *model.DiskCreateSpec) *bool { return &spec.DeletionProtection }, s.Disks.CreateDisk))
	protectionRoute(s, disks, "Disk", policy.Grant, s.Protection.ProtectDisk)
	get(s, disks.op("getDisk", "GET /v1/disks/{id}", "Show a persistent disk"), disks)
	change(s, disks.op("resizeDisk", "POST /v1/disks/{id}/resize", "Enlarge a persistent disk"), disks, s.Disks.ResizeDisk)
	change(s, disks.op("copyDisk", "POST /v1/disks/{id}/copy", "Create a clone or a snapshot of a persistent disk"), disks, guardVolumes(s, s.Disks.CopyDisk))
	change(s, disks.op("assignDisk", "POST /v1/disks/{id}/assign", "Make a persistent disk a volume of a cluster, or take it back"), disks, guardVolumes(s, s.Disks.AssignDisk))
	act(s, disks.op("deleteDisk", "DELETE /v1/disks/{id}", "Delete a persistent disk that is not attached to a VM"), disks, s.Disks.DeleteDisk)
	listIn(s, disks.op("listDiskTasks", "GET /v1/disks/{id}/tasks", "List the tasks of a persistent disk"), disks, "entityId", tasks, "state")
}

// protectionOf reports whether only owners may use a disk, and returns those of its former cluster.
// Protection starts with the cluster's deletion, so that no request can be admitted before the disk
// is released and carried out afterwards.
func protectionOf(ctx context.Context, from objects, d *model.Disk) (protected bool, owners []string) {
	if d.ClusterID == "" {
		return d.Protected, d.FormerOwners
	}
	cl := optional(ctx, clusterSource(from), d.ClusterID)
	switch {
	case cl == nil:
		return true, nil
	case cl.State == model.ClusterPendingDelete:
		return true, policy.ClusterOwners(cl)
	}
	return false, nil
}

// guardVolumes lets only a cluster's owners apply an operation to its volumes. Contributors
// could otherwise read the data of namespaces that the cluster closes to them.
func guardVolumes[S any](s *server, do func(context.Context, string, S) (*model.Task, error)) func(context.Context, string, S) (*model.Task, error) {
	return func(ctx context.Context, id string, spec S) (*model.Task, error) {
		d, err := disks.get(ctx, s.objects, id)
		switch {
		case err != nil:
		case d.ClusterID != "":
			err = rightsOf(ctx).require(ctx, need(policy.Grant, clusters), d.ClusterID)
		case d.Protected: // it may have lost its cluster while the body was being read
			err = rightsOf(ctx).require(ctx, need(policy.Use, disks), id)
		}
		if err != nil {
			return nil, err
		}
		return do(ctx, id, spec)
	}
}
