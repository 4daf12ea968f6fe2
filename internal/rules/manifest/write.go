package manifest

import (
	"encoding/json"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// Schema returns the JSON Schema of a document.
func Schema() ([]byte, error) { return format.Schema("Pleiad") }

// Encode returns a document as JSON, with the values of its secrets.
func Encode(d Document) string {
	d.header().Kind = d.Key().Kind
	text, _ := json.Marshal(d) // JSON has all types of the fields
	return string(text)
}

// Clone returns a copy whose fields and maps can be changed. It shares lists, and what pointers point to.
func Clone(d Document) Document {
	return clone(reflect.ValueOf(d).Elem()).Addr().Interface().(Document)
}

func clone(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	switch {
	case v.Kind() == reflect.Struct:
		for _, f := range FieldsOf(v.Type()) {
			if value := copied.FieldByIndex(f.Index); value.Kind() == reflect.Map && !value.IsNil() {
				value.Set(clone(value))
			}
		}
	case v.Kind() == reflect.Map && !v.IsNil():
		copied.Set(reflect.MakeMap(v.Type()))
		for key, entry := range v.Seq2() {
			copied.SetMapIndex(key, clone(entry))
		}
	}
	return copied
}

// Write returns a document as YAML, without the values of its secrets.
func Write(d Document) (string, error) {
	nodes, err := yamlfile.Parse(d.Key().String(), []byte(Public(d)))
	if err != nil {
		return "", err
	}
	yamlfile.Walk(nodes[0], restyle)
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	err = errors.Join(encoder.Encode(nodes[0]), encoder.Close())
	return text.String(), err
}

var (
	digits = regexp.MustCompile(`^(0|[1-9]\d{0,8})$`)
	// plainText needs no quotes, unless the encoder adds them.
	plainText = regexp.MustCompile(`^[\w/][ -~]*$`)
	pemText   = regexp.MustCompile(`^-----BEGIN [\w +/=\n-]+-----\n$`)
)

// restyle makes a node of JSON look as people write YAML.
func restyle(n *yaml.Node) {
	isScalar := func(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode }
	switch {
	case n.Kind == yaml.SequenceNode && slices.ContainsFunc(n.Content, isScalar):
	case digits.MatchString(n.Value):
		n.Style, n.Tag = 0, ""
	case !isScalar(n), plainText.MatchString(n.Value), pemText.MatchString(n.Value):
		n.Style = 0
	}
}
