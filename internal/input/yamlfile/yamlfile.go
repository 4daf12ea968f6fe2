// Package yamlfile reads YAML and JSON files that people write. Text stays as it was written, also
// if it looks like a number or a boolean. Unknown keys are refused, and each error names the file
// and the line. The package is pure.
package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
)

// File knows the lines of a decoded file, so that checks of its values can name them.
type File struct {
	name  string
	lines map[string]int
}

// Document is one of several documents in a file.
type Document[T any] struct {
	Value T
	File  *File
}

// Decode reads the only document of a file into the struct that v points to, whose fields have json
// tags or yaml tags. A type that implements yaml.Unmarshaler may also accept a scalar in place of
// its fields.
func Decode(name string, data []byte, v any) (*File, error) {
	roots, err := nonEmptyDocuments(name, data)
	if err != nil {
		return nil, err
	}
	if len(roots) > 1 {
		return nil, fmt.Errorf("%s:%d: a second document starts here, but the file must have one; remove the --- before it", name, roots[1].Line)
	}
	return decodeDocument(name, roots[0], v)
}

// DecodeAll is like Decode for a file that can have several documents.
func DecodeAll[T any](name string, data []byte) ([]Document[T], error) {
	roots, err := nonEmptyDocuments(name, data)
	if err != nil {
		return nil, err
	}
	documents, errs := make([]Document[T], len(roots)), make([]error, len(roots))
	for i, root := range roots {
		documents[i].File, errs[i] = decodeDocument(name, root, &documents[i].Value)
	}
	return documents, errors.Join(errs...)
}

func decodeDocument(name string, root *yaml.Node, v any) (*File, error) {
	f := &File{name: name, lines: map[string]int{"": root.Line}}
	return f, f.decode("", root, reflect.ValueOf(v).Elem())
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
	case n.Kind == yaml.ScalarNode && kind == reflect.Slice:
		return f.decodeSequence(path, &yaml.Node{Content: []*yaml.Node{n}}, v)
	case n.Kind == yaml.ScalarNode && decodeScalar(n, v):
		return nil
	}
	return f.Errorf(path, "got %s, want %s", describe(n), wanted(v.Type()))
}

// decodeScalar reports whether v can take the value.
func decodeScalar(n *yaml.Node, v reflect.Value) bool {
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		d, err := input.Duration(n.Value)
		v.SetInt(int64(d))
		return err == nil
	case v.CanInt(): // YAML reads 010 as 8, and 1.5 as 1
		count, err := input.Count(n.Value)
		v.SetInt(count)
		return err == nil && !v.OverflowInt(count)
	case v.Kind() == reflect.Bool:
		value, err := input.Bool(n.Value)
		v.SetBool(value)
		return err == nil
	}
	return n.Decode(v.Addr().Interface()) == nil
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
	if v.Kind() == reflect.Struct {
		return f.decodeFields(path, n, v)
	}
	var errs []error
	v.Set(reflect.MakeMap(v.Type()))
	for _, e := range entries(n) {
		at := join(path, e.key.Value)
		f.lines[at] = e.key.Line
		item := reflect.New(v.Type().Elem()).Elem()
		errs = append(errs, f.decode(at, e.value, item))
		v.SetMapIndex(reflect.ValueOf(e.key.Value).Convert(v.Type().Key()), item)
	}
	return errors.Join(errs...)
}

// decodeFields takes the keys of a struct in any case, as encoding/json does.
func (f *File) decodeFields(path string, n *yaml.Node, v reflect.Value) error {
	var errs []error
	fields, spellings := fieldsOf(v.Type()), map[string]string{}
	known := slices.Sorted(maps.Keys(fields))
	for _, e := range entries(n) {
		key, unknown := input.Keyword(e.key.Value, known...)
		at := join(path, cmp.Or(key, e.key.Value))
		f.lines[at] = e.key.Line
		switch earlier, seen := spellings[key]; {
		case unknown != nil:
			errs = append(errs, f.Errorf(at, "unknown key; use one of %s", strings.Join(known, ", ")))
		case seen && earlier != e.key.Value:
			errs = append(errs, f.Errorf(at, "is given as %s and as %s; remove one of them", earlier, e.key.Value))
		default:
			spellings[key] = e.key.Value
			errs = append(errs, f.decode(at, e.value, v.FieldByIndex(fields[key])))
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

func wanted(t reflect.Type) string {
	if t == reflect.TypeFor[time.Duration]() {
		return "a duration such as 90m or 30d"
	}
	switch t.Kind() {
	case reflect.Float32, reflect.Float64:
		return "a number"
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
