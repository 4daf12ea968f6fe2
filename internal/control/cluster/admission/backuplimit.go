package admission

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// BackupWarnings names a data disk that can hold more than a project may keep in backups.
func (c *Planner) BackupWarnings(k kind.Kind, cl *model.Cluster) []model.Error {
	limit, advice, err := c.Backups.Limit()
	if err != nil {
		return nil // the request fails by itself if the store cannot be read
	}
	nodes, limitGB := k.Nodes(cl), int(limit>>30)
	i := slices.IndexFunc(nodes, func(n kind.NodeSpec) bool { return n.Pool == "" && n.DataDisk.SizeGB > limitGB })
	if i < 0 || !kind.Describe(k).Has(model.FeatureBackups) {
		return nil
	}
	return []model.Error{*model.Errorf(model.CodeQuotaError,
		"the data disks hold %d GB, but the project can keep only %d GB of backups, so a larger backup will fail", nodes[i].DataDisk.SizeGB, limitGB).
		WithAction("before the data grows that large, ask an operator to %s", advice)}
}
