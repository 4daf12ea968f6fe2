package nodeimage

import "sigs.k8s.io/yaml"

func definitionType(definition map[string]string) (string, error) {
	var head struct {
		Type string `json:"type"`
	}
	err := yaml.Unmarshal([]byte(definition["kind.yaml"]), &head)
	return head.Type, err
}
