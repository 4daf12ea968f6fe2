package declared

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

// Service implements kind.Serviceable.
func (o operator) Service(v kind.View) map[string]kind.NodeService {
	return lifecycle.Service(newCluster(o.kind, &v).Cluster)
}
