package model

import (
	"cmp"
	"slices"

	"golang.org/x/mod/semver"
)

// Operations of the tasks that prepare and spread upgrades.
const (
	OpCheckUpgrade = "CHECK_CLUSTER_UPGRADE"
	OpRollOutImage = "ROLL_OUT_IMAGE"
)

// OptionUpgradeTask is an option of the step of a check. It has the id of the upgrade that the check has started.
const OptionUpgradeTask = "upgradeTaskId"

// ClusterUpgradeCheckSpec asks whether anything in a cluster stands in the way of a change of version.
type ClusterUpgradeCheckSpec struct {
	ClusterChangeVersionOperation
	Start bool `json:"start,omitempty" doc:"Start the upgrade if the check passes. It has a task of its own."`
}

// RunningUpgradeCheck is a check that a cluster's kind has yet to answer.
type RunningUpgradeCheck struct {
	TaskID string `json:"taskId"`
	// Version is that of the new image.
	Version string                  `json:"version"`
	Spec    ClusterUpgradeCheckSpec `json:"spec"`
	// RolloutID is the task of the rollout that has asked, if any.
	RolloutID string `json:"rolloutId,omitempty"`
}

// ImageRolloutSpec upgrades many clusters to an image.
type ImageRolloutSpec struct {
	ClusterIDs    []string `json:"clusterIds,omitempty" doc:"Clusters to upgrade, in this order. Default: all of the image's type that have an older image, the oldest cluster first."`
	Parallel      int      `json:"parallel,omitempty" minimum:"0" maximum:"100" doc:"Number of clusters that are upgraded at once. Default: 1."`
	IgnoreWindows bool     `json:"ignoreWindows,omitempty" doc:"Do not wait for the upgrade windows of clusters."`
}

// NewerImage names an image that supersedes another.
type NewerImage struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Supersedes reports whether i is a newer node image for the same clusters and hosts. Of two images
// with the same version, the later upload is newer.
func (i *Image) Supersedes(old *Image) bool {
	if i.Node == nil || old.Node == nil || i.Node.ClusterType != old.Node.ClusterType || i.Node.Architecture != old.Node.Architecture {
		return false
	}
	sharesFormat := slices.ContainsFunc(i.Formats, func(format string) bool { return slices.Contains(old.Formats, format) })
	return sharesFormat && compareAge(i, old) > 0
}

func compareAge(a, b *Image) int {
	return cmp.Or(semver.Compare(a.Node.Version, b.Node.Version), cmp.Compare(a.CreatedTime, b.CreatedTime), cmp.Compare(a.ID, b.ID))
}

// NewestOver returns the newest of the READY images that supersede old, or nil.
func NewestOver(old *Image, images []*Image) *NewerImage {
	newer := slices.DeleteFunc(slices.Clone(images), func(i *Image) bool { return i.State != StateReady || !i.Supersedes(old) })
	if len(newer) == 0 {
		return nil
	}
	newest := slices.MaxFunc(newer, compareAge)
	return &NewerImage{newest.ID, newest.Name, newest.Node.Version}
}
