package kubernetes

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/model"
)

// Only users reach the API through a load balancer or a name of their own. The nodes keep the floating
// address, so a wrong endpoint harms no cluster. An API server reloads its certificate while it runs.

// apiSettings returns the further names of the API, and its URL for users.
func apiSettings(c *model.Cluster) kubesettings.Settings {
	s, _ := kubesettings.Read(kubesettings.Values{ // validated before they were stored
		kubesettings.APINames: c.Settings[kubesettings.APINames], kubesettings.Endpoint: c.Settings[kubesettings.Endpoint],
	})
	if c.EndpointHost != "" {
		s.Names = append(s.Names, c.EndpointHost)
	}
	return s
}

// publishEndpoint puts the users' URL into a decision. A running cluster gets another one only after
// its API servers have the certificates for it.
func (s *situation) publishEndpoint(d *kind.Decision) {
	if d.Endpoint == "" {
		return
	}
	d.Endpoint = cmp.Or(apiSettings(s.View.Cluster).URL, d.Endpoint)
	uncertified := func(n *node) bool { return n.Up && n.Wanted && n.Health.Responsive() && !n.Done(stepFiles) }
	if was := s.View.Cluster.Endpoint; was != "" && s.Control.Nodes.Any(uncertified) {
		d.Endpoint = was
	}
}
