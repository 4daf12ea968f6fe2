package kit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/model"
)

// writeDocument writes v as JSON or YAML. Both have the same values, and no unprintable characters.
func writeDocument(w io.Writer, f format, v any) error {
	document, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	document = append(document, '\n')
	if f == formatYAML {
		if document, err = yamlOf(document); err != nil {
			return err
		}
	}
	_, err = w.Write(model.PrintableDocument(document))
	return err
}

// yamlOf converts JSON. Reading it as YAML would refuse control characters and round numbers.
func yamlOf(document []byte) ([]byte, error) {
	var v any
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	if err := decoder.Decode(&v); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	if err := encoder.Encode(yamlNode(v)); err != nil {
		return nil, err
	}
	err := encoder.Close()
	return out.Bytes(), err
}

func yamlNode(v any) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode}
	switch v := v.(type) {
	case map[string]any:
		node.Kind = yaml.MappingNode
		for _, key := range slices.Sorted(maps.Keys(v)) {
			node.Content = append(node.Content, yamlNode(key), yamlNode(v[key]))
		}
	case []any:
		node.Kind = yaml.SequenceNode
		for _, item := range v {
			node.Content = append(node.Content, yamlNode(item))
		}
	case string:
		if node.Tag, node.Value = "!!str", v; needsQuotes(v) {
			node.Style = yaml.DoubleQuotedStyle
		}
	case json.Number:
		node.Value = v.String()
		if n, err := v.Float64(); err == nil && strings.ContainsAny(node.Value, "eE") { // 1e-7 is text in YAML 1.1
			node.Value = strconv.FormatFloat(n, 'f', -1, 64)
		}
	case nil:
		node.Value = "null"
	default:
		node.Value = fmt.Sprint(v)
	}
	return node
}

// notTextInYAML matches what some readers take for a boolean, a special key, a number or a time,
// although the encoder does not.
var notTextInYAML = regexp.MustCompile(`^(?i:y|n|yes|no|on|off|<<|=` +
	`|[-+]?(0[xob][0-9a-f_]+|[\d_]+(:[0-5]?\d)*(\.[\d_]*)?(e[-+]?\d+)?)` +
	`|\d{4}-\d\d?-\d\d?([t \t]+\d\d?:\d\d:\d\d(\.\d*)?[ \t]*(z|[-+]\d\d?(:\d\d)?)?)?)$`)

func needsQuotes(text string) bool {
	indented := strings.IndexFunc(text, unicode.IsSpace) == 0 // the encoder's block style can lose this space
	return indented || strings.ContainsFunc(text, model.Unprintable) || notTextInYAML.MatchString(text)
}
