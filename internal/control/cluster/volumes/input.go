package volumes

import (
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Input returns the input of the storage add-on, which reaches the servers like a node does.
func Input(n *nodes.Service) func(*model.Cluster) (kind.AddOnInput, error) {
	return func(cl *model.Cluster) (kind.AddOnInput, error) {
		trust, err := n.Trust()
		return kind.AddOnInput{Data: map[string]string{"urls": strings.Join(n.ControllerURLs(cl.ID), " "), "ca": string(trust.Bundle())}}, err
	}
}
