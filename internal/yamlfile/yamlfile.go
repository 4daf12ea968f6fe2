// Package yamlfile reads YAML files that people write. It refuses unknown keys, and each of its
// errors names the file and the line. The package is pure.
package yamlfile

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// File knows the lines of a decoded file, so that checks of its values can name them.
type File struct {
	name  string
	lines map[string]int
}

// Decode reads a document into the struct that v points to, whose fields have json tags or yaml
// tags. A type that implements yaml.Unmarshaler may also accept a scalar in place of its fields.
func Decode(name string, data []byte, v any) (*File, error) {
	f := &File{name: name, lines: map[string]int{}}
	var root yaml.Node
	if err := yaml.Unmarshal(data, &root); err != nil {
		return nil, f.translate(err)
	}
	if len(root.Content) == 0 {
		return nil, f.Errorf("", "the file is empty")
	}
	if line := unquotedTemplate(&root); line > 0 {
		return nil, fmt.Errorf("%s:%d: a value that starts with {{ must be in quotes", name, line)
	}
	var discard any // only a full decoding refuses duplicate keys, and aliases that expand without end
	if err := root.Decode(&discard); err != nil {
		return nil, f.translate(err)
	}
	return f, f.decode("", root.Content[0], reflect.ValueOf(v).Elem())
}

// Errorf returns an error about the value at a path, such as "roles.server.counts.0". If the file
// does not have the value, the error has the line of the closest parent.
func (f *File) Errorf(path, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if path != "" {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return fmt.Errorf("%s:%d: %w", f.name, f.Line(path), err)
}

// Line returns the line of the value at a path, or of its closest parent.
func (f *File) Line(path string) int {
	for f.lines[path] == 0 && path != "" {
		path = path[:max(strings.LastIndex(path, "."), 0)]
	}
	return max(f.lines[path], 1)
}

// unquotedTemplate returns the line of a mapping whose key is a mapping, or 0. That is how YAML
// reads {{.Name}}.
func unquotedTemplate(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode {
		return n.Line
	}
	for _, child := range n.Content {
		if line := unquotedTemplate(child); line > 0 {
			return line
		}
	}
	return 0
}

var linePrefix = regexp.MustCompile(`^(?:yaml: )?(?:unmarshal errors:\s+)?(?:line (\d+): )?`)

// translate gives an error of the YAML library the form of the others.
func (f *File) translate(err error) error {
	found := linePrefix.FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(found[1]) // some errors have no line
	return fmt.Errorf("%s:%d: %s", f.name, max(line, 1), err.Error()[len(found[0]):])
}

func (f *File) decode(path string, n *yaml.Node, v reflect.Value) error {
	n = resolve(n)
	if n.ShortTag() == "!!null" {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	_, hasShortForm := v.Addr().Interface().(yaml.Unmarshaler)
	switch kind := v.Kind(); {
	case n.Kind == yaml.MappingNode && (kind == reflect.Struct || kind == reflect.Map):
		return f.decodeMapping(path, n, v)
	case n.Kind == yaml.SequenceNode && kind == reflect.Slice:
		return f.decodeSequence(path, n, v)
	case n.Kind == yaml.ScalarNode && hasShortForm:
		if err := n.Decode(v.Addr().Interface()); err != nil {
			return f.Errorf(path, "%w", err)
		}
		return nil
	case n.Kind == yaml.ScalarNode && n.Decode(v.Addr().Interface()) == nil:
		return nil
	}
	return f.Errorf(path, "got %s, want %s", describe(n), wanted(v.Kind()))
}

func (f *File) decodeSequence(path string, n *yaml.Node, v reflect.Value) error {
	var errs []error
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	for i, item := range n.Content {
		at := join(path, strconv.Itoa(i))
		f.lines[at] = item.Line
		errs = append(errs, f.decode(at, item, v.Index(i)))
	}
	return errors.Join(errs...)
}

func (f *File) decodeMapping(path string, n *yaml.Node, v reflect.Value) error {
	var errs []error
	if v.Kind() == reflect.Map {
		v.Set(reflect.MakeMap(v.Type()))
	}
	for _, e := range entries(n) {
		at := join(path, e.key.Value)
		f.lines[at] = e.key.Line
		if v.Kind() == reflect.Map {
			item := reflect.New(v.Type().Elem()).Elem()
			errs = append(errs, f.decode(at, e.value, item))
			v.SetMapIndex(reflect.ValueOf(e.key.Value).Convert(v.Type().Key()), item)
			continue
		}
		fields := fieldsOf(v.Type())
		if index, known := fields[e.key.Value]; known {
			errs = append(errs, f.decode(at, e.value, v.FieldByIndex(index)))
		} else {
			errs = append(errs, f.Errorf(at, "unknown key; use one of %s", strings.Join(slices.Sorted(maps.Keys(fields)), ", ")))
		}
	}
	return errors.Join(errs...)
}

type entry struct{ key, value *yaml.Node }

// entries returns the entries of a mapping. Those that "<<" merges come first, so that the others
// replace them.
func entries(n *yaml.Node) []entry {
	var merged, own []entry
	for pair := range slices.Chunk(n.Content, 2) {
		value := resolve(pair[1])
		switch {
		case pair[0].ShortTag() != "!!merge":
			own = append(own, entry{pair[0], value})
		case value.Kind == yaml.MappingNode:
			merged = append(merged, entries(value)...)
		default:
			for _, source := range slices.Backward(value.Content) {
				merged = append(merged, entries(resolve(source))...)
			}
		}
	}
	return append(merged, own...)
}

func resolve(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// fieldsOf returns the indexes of a struct's fields by their keys.
func fieldsOf(t reflect.Type) map[string][]int {
	fields := map[string][]int{}
	for _, field := range reflect.VisibleFields(t) {
		tag, ok := field.Tag.Lookup("yaml")
		if !ok {
			tag = field.Tag.Get("json")
		}
		if key, _, _ := strings.Cut(tag, ","); key != "" && key != "-" {
			fields[key] = field.Index
		}
	}
	return fields
}

func join(path, key string) string { return strings.TrimPrefix(path+"."+key, ".") }

func describe(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return "keys and values"
	case yaml.SequenceNode:
		return "a list"
	default:
		return strconv.Quote(n.Value)
	}
}

func wanted(k reflect.Kind) string {
	switch k {
	case reflect.Struct, reflect.Map:
		return "keys and values"
	case reflect.Slice:
		return "a list"
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "text; put it in quotes"
	default:
		return "a whole number"
	}
}
