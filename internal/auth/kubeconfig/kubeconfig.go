// Package kubeconfig writes and merges the configuration files that users give to kubectl.
package kubeconfig

import (
	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
)

// Render gives the cluster, the user and the context the same name. A merge thus replaces
// all three or none, and never pairs a credential with another cluster of the same name.
func Render(name string, c *model.ClusterCredential, user map[string]any) ([]byte, error) {
	return Names{name, name, name}.Render(c, user)
}

// Names are the names of a kubeconfig's entries.
type Names struct{ Cluster, User, Context string }

// Render returns a kubeconfig whose entries have these names.
func (n Names) Render(c *model.ClusterCredential, user map[string]any) ([]byte, error) {
	type object = map[string]any
	return yaml.Marshal(object{
		"apiVersion":      "v1",
		"kind":            "Config",
		"clusters":        []object{{"name": n.Cluster, "cluster": object{"server": c.Endpoint, "certificate-authority-data": []byte(c.CA)}}},
		"users":           []object{{"name": n.User, "user": user}},
		"contexts":        []object{{"name": n.Context, "context": object{"cluster": n.Cluster, "user": n.User}}},
		"current-context": n.Context,
	})
}

// CertificateUser returns the user that presents a credential's certificate.
func CertificateUser(c *model.ClusterCredential) map[string]any {
	return map[string]any{"client-certificate-data": []byte(c.Certificate), "client-key-data": []byte(c.Key)}
}
