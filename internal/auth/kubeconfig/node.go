package kubeconfig

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

func scalar(text string) *yaml.Node {
	n := new(yaml.Node)
	n.SetString(text)
	return n
}

func valueOf(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	return n.Value
}

// indexOf returns the index of a key in a mapping's content, or -1.
func indexOf(mapping *yaml.Node, key string) int {
	if mapping == nil || mapping.Kind != yaml.MappingNode {
		return -1
	}
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// field returns the value of a key, or nil.
func field(mapping *yaml.Node, key string) *yaml.Node {
	if i := indexOf(mapping, key); i >= 0 {
		return mapping.Content[i+1]
	}
	return nil
}

// setField sets the value of a key in its place. A nil value removes the key.
func setField(mapping *yaml.Node, key string, value *yaml.Node) {
	switch i := indexOf(mapping, key); {
	case i >= 0 && value == nil:
		mapping.Content = slices.Delete(mapping.Content, i, i+2)
	case i >= 0:
		value.LineComment = mapping.Content[i+1].LineComment
		mapping.Content[i+1] = value
	case value != nil:
		mapping.Content = append(mapping.Content, scalar(key), value)
	}
}

func ensureField(mapping *yaml.Node, key string, kind yaml.Kind) *yaml.Node {
	if field(mapping, key) == nil {
		setField(mapping, key, &yaml.Node{Kind: kind})
	}
	return field(mapping, key)
}

// become turns null into an empty mapping or list, and reports whether the node is of that kind.
func become(n *yaml.Node, kind yaml.Kind) bool {
	if n.ShortTag() == "!!null" {
		n.Kind, n.Tag, n.Value, n.Style = kind, "", "", 0
	}
	return n.Kind == kind
}

func hasAnchor(n *yaml.Node) bool {
	return n.Anchor != "" || n.Kind == yaml.AliasNode || slices.ContainsFunc(n.Content, hasAnchor)
}

// useBlocks turns JSON into the YAML that kubectl writes. kubectl reads a file that starts with a
// brace as JSON, which the encoder's flow style is not.
func useBlocks(n *yaml.Node) {
	n.Style &^= yaml.FlowStyle
	for _, child := range n.Content {
		useBlocks(child)
	}
}
