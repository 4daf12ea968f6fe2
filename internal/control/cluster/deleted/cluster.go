package deleted

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/rotations"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// restoreCluster creates a cluster with the spec, the credentials and the data of a deleted one.
func (r request) restoreCluster(ctx context.Context) (*model.Task, error) {
	from, err := r.sourceOf(r.kept)
	if err != nil {
		return nil, err
	}
	cl, err := r.successor(from)
	if err != nil {
		return nil, err
	}

	nodes, err := r.Clusters.Planner().Again(r.project, cl)
	if err != nil {
		return nil, err
	}
	if nodes.Accounts, err = deployment.Accounts(r.Store, r.kept.ID); err != nil {
		return nil, err
	}

	adopted := assign(cl, nodes.Nodes(), from.dataDisks)
	if err := nodes.Adopt(ctx, adopted); err != nil {
		return nil, err
	}

	return r.Clusters.CreateAs(ctx, r.project, nodes, r.warnings(cl, from), func(tx *store.Tx) ([]model.Error, error) {
		return r.handOver(tx, cl, from, slices.Collect(maps.Values(adopted)))
	})
}

// successor returns a new cluster with the spec of the deleted one, and nothing of what that was doing or what was observed of it.
func (r request) successor(from source) (*model.Cluster, error) {
	was := r.kept.Cluster
	image, err := r.imageOf(was)
	if err != nil {
		return nil, err
	}

	cl := &model.Cluster{
		Meta: r.NewMeta("cluster", r.name), Type: was.Type, State: model.ClusterCreating, ProjectID: r.project.ID,
		ImageID: image.ID, Version: was.Version, Converged: was.Converged, AntiAffinity: was.AntiAffinity,
		Hardened: was.Hardened, Benchmark: was.Benchmark,
		ControlPlane: was.ControlPlane, Service: was.Service, ProviderID: was.ProviderID,
		Pools: slices.Clone(was.Pools), WorkerCount: was.WorkerCount, DiskSizeGB: was.DiskSizeGB, DataDiskGB: was.DataDiskGB,
		ClusterOptions: was.ClusterOptions, Settings: was.Settings, Logins: was.Logins, Keys: was.Keys, BackupSchedule: was.BackupSchedule,
		SubnetID: was.SubnetID, AdditionalSubnetIDs: was.AdditionalSubnetIDs, PodCIDR: was.PodCIDR, ServiceCIDR: was.ServiceCIDR,
		Egress: was.Egress, PasswordsFor: was.PasswordsFor, ExtendedProperties: map[string]string{},
		RoleBindings: r.roles(was.RoleBindings), Creator: was.Creator, RestoreTests: was.RestoreTests,
	}
	cl.Tags, cl.DeletionProtection = was.Tags, r.project.DefaultDeletionProtection
	maps.Copy(cl.ExtendedProperties, was.ExtendedProperties)
	delete(cl.ExtendedProperties, model.PropertyReadEndpoint)
	for _, name := range cl.GroupNames() {
		cl.Group(name).Numbers = nil
	}

	if from.backup == nil && was.Conversion.Is(model.ConversionConverting) { // its disks can have either version
		cl.Conversion = was.Conversion
	}
	if from.backup != nil {
		if cl.Restore, err = r.Backups.NewRestore(from.backup, from.restoreTime); err != nil {
			return nil, err
		}
		cl.Restore.Copy = true
		cl.MaintenanceTime = r.Now() // reinstalls the add-ons that are in the backup
	}

	cl.AddOns, err = addon.Apply(image.Node, cl, addOnsOf(was))
	return cl, err
}

// imageOf returns a cluster's image, or another of its version.
func (r request) imageOf(cl *model.Cluster) (*model.Image, error) {
	types, spec := r.Clusters.Types(), model.ClusterCreateSpec{Version: cl.Version}
	if own, err := store.Images.Get(r.Store, cl.ImageID); err == nil && types.Usable(own, cl.Type) {
		spec.ImageID = own.ID
	}

	image, err := admission.ChooseImage(types, cl.Type, spec)
	if err == nil && spec.ImageID == "" && !admission.SameVersion(image.Node.Version, cl.Version) {
		return nil, model.Errorf(model.CodeImageNotFound, "cluster %s had version %s, and no image has that any more", cl.Name, cl.Version).
			WithAction("ask an operator to upload one with 'pleiad image create FILE'")
	}
	return image, err
}

func addOnsOf(cl *model.Cluster) model.AddOnChange {
	change := model.AddOnChange{Values: model.AddOnValues{}}
	for _, a := range cl.AddOns {
		if !a.Removing {
			change.Enable, change.Values[a.Name] = append(change.Enable, a.Name), a.Values
		}
	}
	return change
}

// assign returns the disks for nodes by their names, and sets the cluster's founders. A disk for which no node is left stays where it is.
func assign(cl *model.Cluster, nodes []kind.NodeSpec, groups map[string][]*model.Disk) map[string]*model.Disk {
	byNode, taken := map[string]*model.Disk{}, map[string]int{}
	for _, n := range nodes {
		i := taken[n.Pool]
		if n.DataDisk.SizeGB == 0 || i == len(groups[n.Pool]) {
			continue
		}

		d := groups[n.Pool][i]
		byNode[n.Name], taken[n.Pool] = d, i+1
		if founds := n.Pool == "" || n.Pool == model.ServiceGroup; founds && i == 0 {
			cl.Founders = append(cl.Founders, d.ID)
		}
	}
	return byNode
}

func (r request) warnings(cl *model.Cluster, from source) (all []model.Error) {
	warn := func(action, format string, args ...any) {
		all = append(all, *model.Errorf(model.CodeRestoredInPart, format, args...).WithAction("%s", action))
	}

	switch {
	case from.backup == nil && len(from.dataDisks) == 0:
		warn("deploy your applications again", "cluster %s starts empty, because it has no backup and no data disk", cl.Name)
	case from.lostNewest:
		warn("check your newest data", "the data disk of the primary is gone, so cluster %s starts from %s, and may lack its last writes", cl.Name, from)
	}

	property := admission.AddressProperty(kind.EndpointAddress)
	endpointOf := func(c *model.Cluster) string { return cmp.Or(c.EndpointHost, c.ExtendedProperties[property]) }
	if old := endpointOf(r.kept.Cluster); old != endpointOf(cl) {
		warn("give your applications the endpoint from 'pleiad cluster show "+cl.Name+"'", "cluster %s gets a new address, because %s is not free", cl.Name, old)
	}
	return append(all, from.warnings...)
}

// handOver gives a new cluster what the deleted one has left. It precedes the reservation, which could otherwise purge these disks.
func (r request) handOver(tx *store.Tx, cl *model.Cluster, from source, dataDisks []*model.Disk) ([]model.Error, error) {
	if _, err := undo.Take(tx, r.kept.ID); err != nil {
		return nil, err
	}
	if err := bequeath(tx, r.kept.ID, cl.ID); err != nil {
		return nil, err
	}

	for _, seen := range slices.Concat(dataDisks, from.volumes) {
		d, err := disks.Reclaim(tx, r.Ledger, seen.ID, cl.ProjectID)
		if err != nil {
			return nil, err
		}
		if d.Former != seen.Former || d.Place() != seen.Place() {
			return nil, model.Errorf(model.CodeConcurrentTask, "disk %s has changed in the meantime", d.Name).WithAction("try again")
		}

		d.SetCluster(cl)
		if err := store.Disks.Put(tx, d); err != nil {
			return nil, err
		}
	}

	if from.backup == nil {
		return nil, nil
	}

	origin, err := r.Backups.Inherit(tx, cl)
	if errors.Is(err, model.ErrorOf(model.CodeBackupNotFound)) && from.backup.ProjectID != cl.ProjectID {
		return nil, model.Errorf(model.CodeInvalidEntity, "projectId: cluster %s needs backup %s, which only its own project can use", r.kept.Name, from.backup.Name).
			WithAction("restore it into the project that had it")
	}
	if err != nil {
		return nil, err
	}
	if err := rotations.Lend(tx, cl, origin); err != nil {
		return nil, err
	}
	return r.Backups.TakeBackVolumes(tx, cl, from.backup, false)
}
