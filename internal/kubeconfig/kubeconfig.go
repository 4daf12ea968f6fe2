// Package kubeconfig writes the configuration files that users give to kubectl.
package kubeconfig

import (
	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
)

// Render gives the cluster, the user and the context the same name. A merge thus replaces
// all three or none, and never pairs a credential with another cluster of the same name.
func Render(name string, c *model.ClusterCredential, user map[string]any) ([]byte, error) {
	type object = map[string]any
	return yaml.Marshal(object{
		"apiVersion":      "v1",
		"kind":            "Config",
		"clusters":        []object{{"name": name, "cluster": object{"server": c.Endpoint, "certificate-authority-data": []byte(c.CA)}}},
		"users":           []object{{"name": name, "user": user}},
		"contexts":        []object{{"name": name, "context": object{"cluster": name, "user": name}}},
		"current-context": name,
	})
}
