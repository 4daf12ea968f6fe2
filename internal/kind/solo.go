package kind

import (
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// SoloRole describes nodes that boot the image of a kind, but belong to no cluster.
type SoloRole struct {
	Name string
	// Type provides the image. The nodes have the privileges of its role Like.
	Type model.ClusterType
	Like string
	// Steps make the view's only node ready for its work. They must suit any tenant, because spares run them too.
	Steps func(View) []plan.Step
}
