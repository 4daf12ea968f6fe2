// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// OptionUpgradeTask is an option of the step of a check. It has the id of the upgrade that the check has started.
const OptionUpgradeTask = "upgradeTaskId"

// ClusterUpgradeCheckSpec asks whether anything in a cluster stands in the way of a change of version.
type ClusterUpgradeCheckSpec struct {
	ClusterChangeVersionOperation
	// Start the upgrade if the check passes. It has a task of its own.
	Start bool `json:"start,omitempty"`
}

// ImageRolloutSpec upgrades many clusters to an image.
type ImageRolloutSpec struct {
	// Clusters to upgrade, in this order. Default: all of the image's type that have an older image, the oldest cluster first.
	ClusterIDs []string `json:"clusterIds,omitempty"`
	// Number of clusters that are upgraded at once. Default: 1.
	Parallel int `json:"parallel,omitempty"`
	// Do not wait for the upgrade windows of clusters.
	IgnoreWindows bool `json:"ignoreWindows,omitempty"`
}

// NewerImage names an image that supersedes another.
type NewerImage struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Version string `json:"version"`
}
