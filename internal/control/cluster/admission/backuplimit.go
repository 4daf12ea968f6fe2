package admission

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// BackupWarnings names a data disk that a user has made larger than all the backups that a project may keep.
// A disk of the default size gets no warning: the cluster's check tells when its backups come near the limit.
func (c *Planner) BackupWarnings(k kind.Kind, cl *model.Cluster) []model.Error {
	limit, advice, err := c.Backups.Limit()
	if err != nil {
		return nil // the request fails by itself if the store cannot be read
	}

	described, nodes, limitGB := kind.Describe(k), k.Nodes(cl), int(limit>>30)
	quietGB := max(limitGB, described.Roles[0].DataDiskGB)
	i := slices.IndexFunc(nodes, func(n kind.NodeSpec) bool { return n.Pool == "" && n.DataDisk.SizeGB > quietGB })
	if i < 0 || !described.Has(model.FeatureBackups) {
		return nil
	}
	return []model.Error{*model.Errorf(model.CodeQuotaError,
		"the data disks hold %d GB, but the project can keep only %d GB of backups, so a larger backup will fail", nodes[i].DataDisk.SizeGB, limitGB).
		WithAction("before the data grows that large, ask an operator to %s", advice)}
}
