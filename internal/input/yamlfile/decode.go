package yamlfile

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
)

// decode fills v from a node. tag is that of the closest field.
func (f *File) decode(path string, n *yaml.Node, v reflect.Value, tag reflect.StructTag) error {
	n = resolve(n)
	if n.ShortTag() == "!!null" {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	switch kind := v.Kind(); {
	case n.Kind != yaml.MappingNode && kind == reflect.Map && tag.Get("keys") != "":
		return f.decodeKeys(path, n, v)
	case n.Kind == yaml.ScalarNode:
		return f.decodeScalar(path, n, v, tag)
	case n.Kind == yaml.MappingNode && kind == reflect.Struct:
		return f.decodeFields(path, n, v)
	case n.Kind == yaml.MappingNode && kind == reflect.Map:
		return f.decodeMapping(path, n, v, tag)
	case n.Kind == yaml.SequenceNode && kind == reflect.Slice:
		return f.decodeSequence(path, n, v, tag)
	case n.Kind == yaml.SequenceNode && ruleOf(v.Type(), tag).Type == input.TypeList:
		var items []string
		err := f.decodeSequence(path, n, reflect.ValueOf(&items).Elem(), "")
		v.SetString(strings.Join(items, ","))
		return err
	}
	return f.mismatch(path, n, v)
}

func (f *File) mismatch(path string, n *yaml.Node, v reflect.Value) error {
	return f.Errorf(path, "got %s, want %s", describe(n), wanted(v.Type()))
}

// decodeScalar also reads a single value that stands for a struct or a list.
func (f *File) decodeScalar(path string, n *yaml.Node, v reflect.Value, tag reflect.StructTag) error {
	if own, ok := reflect.TypeAssert[yaml.Unmarshaler](v.Addr()); ok {
		if err := own.UnmarshalYAML(n); err != nil {
			return f.Errorf(path, "%w", err)
		}
		return nil
	}
	switch short, hasShortForm := shortField(v.Type()); {
	case hasShortForm:
		return f.decode(path, n, v.FieldByIndex(short.Index), short.Tag)
	case v.Kind() == reflect.Slice:
		return f.decodeSequence(path, asSequence(n, ruleOf(v.Type().Elem(), tag)), v, tag)
	case v.Kind() == reflect.Struct, v.Kind() == reflect.Map:
		return f.mismatch(path, n, v)
	}
	return f.decodeValue(path, n, v, ruleOf(v.Type(), tag))
}

// asSequence splits a value at its commas, unless it is text.
func asSequence(n *yaml.Node, rule input.Rule) *yaml.Node {
	if rule.Type == input.TypeText || !strings.Contains(n.Value, ",") {
		return &yaml.Node{Content: []*yaml.Node{n}}
	}
	list := new(yaml.Node)
	for _, item := range input.List(n.Value) {
		list.Content = append(list.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: item, Line: n.Line})
	}
	return list
}

// decodeValue starts from the text, because YAML reads 010 as 8, and 1.5 as 1.
func (f *File) decodeValue(path string, n *yaml.Node, v reflect.Value, rule input.Rule) error {
	var text string
	if n.Decode(&text) != nil {
		return f.mismatch(path, n, v)
	}
	if text == "" && v.Kind() == reflect.String { // the same as no value
		v.SetString("")
		return nil
	}
	if rule.Type == input.TypeWord && isQuoted(n) { // a password can end with a space
		rule.Type = input.TypeText
	}
	plain, err := rule.Spell(text)
	switch {
	case err != nil && v.Kind() != reflect.String:
		return f.Errorf(path, "%w", err)
	case err != nil:
		plain = text
	}
	if !assign(v, plain) {
		return f.mismatch(path, n, v)
	}
	if _, broken := rule.Read(text); broken != nil {
		tooLong := err == nil && !rule.IsNumeric()
		f.Objections = append(f.Objections, Objection{path, tooLong, f.Errorf(path, "%w", broken)})
	}
	return nil
}

// assign reports whether v can take a value in its plain spelling.
func assign(v reflect.Value, plain string) bool {
	if v.Kind() == reflect.String {
		v.SetString(plain)
		return true
	}
	return (&yaml.Node{Kind: yaml.ScalarNode, Value: plain}).Decode(v.Addr().Interface()) == nil
}

func isQuoted(n *yaml.Node) bool { return n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 }

func (f *File) decodeSequence(path string, n *yaml.Node, v reflect.Value, tag reflect.StructTag) error {
	var errs []error
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	for i, item := range n.Content {
		at := join(path, strconv.Itoa(i))
		f.lines[at] = item.Line
		errs = append(errs, f.decode(at, item, v.Index(i), tag))
	}
	return errors.Join(errs...)
}

func (f *File) decodeMapping(path string, n *yaml.Node, v reflect.Value, tag reflect.StructTag) error {
	var errs []error
	v.Set(reflect.MakeMap(v.Type()))
	for _, e := range entries(n) {
		at := join(path, e.key.Value)
		f.lines[at] = e.key.Line
		item := reflect.New(v.Type().Elem()).Elem()
		errs = append(errs, f.decode(at, e.value, item, tagOfEntries(tag)))
		v.SetMapIndex(reflect.ValueOf(e.key.Value).Convert(v.Type().Key()), item)
	}
	return errors.Join(errs...)
}

// decodeKeys reads a list of names as a map without values.
func (f *File) decodeKeys(path string, n *yaml.Node, v reflect.Value) error {
	var keys []string
	err := f.decode(path, n, reflect.ValueOf(&keys).Elem(), "")
	v.Set(reflect.MakeMap(v.Type()))
	for _, key := range keys {
		v.SetMapIndex(reflect.ValueOf(key), reflect.Zero(v.Type().Elem()))
	}
	return err
}

// decodeFields takes the keys of a struct in any case, as encoding/json does.
func (f *File) decodeFields(path string, n *yaml.Node, v reflect.Value) error {
	var errs []error
	fields, known := fieldsOf(v.Type())
	spellings := map[string]string{}
	for _, e := range entries(n) {
		key, unknown := input.Keyword(e.key.Value, known...)
		at := join(path, cmp.Or(key, e.key.Value))
		f.lines[at] = e.key.Line
		switch earlier, seen := spellings[key]; {
		case unknown != nil:
			errs = append(errs, f.Errorf(at, "unknown key; %s", suggest(e.key.Value, known)))
		case seen && earlier != e.key.Value:
			errs = append(errs, f.Errorf(at, "is given as %s and as %s; remove one of them", earlier, e.key.Value))
		default:
			spellings[key] = e.key.Value
			errs = append(errs, f.decode(at, e.value, v.FieldByIndex(fields[key].Index), fields[key].Tag))
		}
	}
	return errors.Join(errs...)
}

func suggest(key string, known []string) string {
	if meant, found := input.Closest(key, known); found {
		return "did you mean " + meant + "?"
	}
	return "use one of " + strings.Join(known, ", ")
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
