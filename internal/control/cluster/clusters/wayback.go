package clusters

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// An image that no node has worked with has not taken over the cluster's data, so the cluster can
// return from it to an earlier version.

// optionPreviousImage is an option of the step stepReplaceNodes. It has the id of the image that the
// cluster worked with, and is missing if the task supersedes a change that never worked.
const optionPreviousImage = "previousImageId"

// untriedNodes has the ids of nodes that have never worked.
type untriedNodes []string

// untried asks the kind of a cluster whose task is running or has failed. If it cannot tell, all
// nodes count as tried, which permits the least.
func (c *Core) untried(cl *model.Cluster) untriedNodes {
	k, err := c.KindOf(cl)
	if err != nil || cl.State == model.ClusterReady {
		return nil
	}
	v, err := c.View(cl)
	if err != nil {
		return nil
	}
	return k.Decide(v).Untried
}

// proven reports whether one of the nodes has worked with an image.
func (u untriedNodes) proven(imageID string, nodes []*model.VM) bool {
	return slices.ContainsFunc(nodes, func(v *model.VM) bool { return v.SourceImageID == imageID && !slices.Contains(u, v.ID) })
}
