package api

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// reference is an object that the body of a request names.
type reference struct {
	rule
	id string
}

// referencesOf lists the references in a body, except those to nouns that all users share, and to
// subnets, which the controller checks against the project.
func referencesOf(body any) (all []reference) {
	add := func(r rule, id string) {
		if id != "" {
			all = append(all, reference{r, id})
		}
	}
	var localities []model.LocalitySpec
	switch b := body.(type) {
	case model.ClusterConfigurationSpec:
		add(need(policy.Use, images), b.ImageID)
	case model.HostTrialSpec:
		add(need(policy.Use, images), b.ImageID)
	case model.WarmPoolCreateSpec:
		all = referencesOf(b.ClusterCreateSpec)
		add(need(policy.View, tenants), b.TenantID)
	case model.ClusterCreateSpec:
		add(need(policy.Use, images), b.ImageID)
		add(need(policy.Use, clusters), b.EtcdClusterID)
		add(need(policy.Use, clusterBackups), b.BackupID)
	case model.ClusterRestoreOperation:
		add(need(policy.Use, clusterBackups), b.BackupID)
	case model.ClusterRecoverOperation:
		add(need(policy.Use, clusterBackups), b.BackupID)
	case model.ClusterChangeVersionOperation:
		add(need(policy.Use, images), b.NewImageID)
	case model.ClusterUpgradeCheckSpec:
		all = referencesOf(b.ClusterChangeVersionOperation)
	case model.VMCreateSpec:
		add(need(policy.Use, images), b.SourceImageID)
		localities = slices.Concat(b.Affinities, b.AntiAffinities)
	case model.VMDiskOperation:
		add(need(policy.Use, disks), b.DiskID)
	case model.DiskAssignOperation:
		add(need(policy.Use, clusters), b.ClusterID)
	case model.DeletedRestoreSpec:
		add(need(policy.Create, projects), b.ProjectID)
	case model.DataRestoreSpec:
		add(need(policy.Grant, clusters), b.ClusterID)
		add(need(policy.Grant, projects), b.ProjectID)
		localities = b.Affinities
	case model.NamespaceRestoreSpec:
		add(need(policy.Grant, clusters), b.ClusterID)
	case model.DiskCreateSpec:
		localities = b.Affinities
	}
	for _, l := range localities {
		switch l.Kind {
		case "availabilityZone", "portGroup":
		case "vm":
			add(need(policy.View, vms), l.ID)
		case "disk":
			add(need(policy.View, disks), l.ID)
		default: // tenants must not choose their neighbors
			add(onSystem(policy.View), l.ID)
		}
	}
	return all
}
