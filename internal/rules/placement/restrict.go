package placement

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Restrict leaves a node only those of its hosts that can read a backup.
func (n *Node) Restrict(hosts []string) error {
	if len(n.Hosts) > 0 {
		hosts = slices.DeleteFunc(slices.Clone(hosts), func(id string) bool { return !slices.Contains(n.Hosts, id) })
	}
	if len(hosts) == 0 {
		return model.Errorf(model.CodeNoSuchResource, "no suitable host has the hypervisor, the isolation and the architecture of the backup").
			WithAction("leave out the affinities, or ask an operator to add such a host")
	}

	n.Hosts = hosts
	return nil
}
