package yamlfile

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input"
)

var formats = map[string]reflect.Type{}

// Register records that files of a name, such as kind.yaml, decode into T. Call it from init.
func Register[T any](name string) { formats[name] = reflect.TypeFor[T]() }

// Formats returns the registered types by the names of their files.
func Formats() map[string]reflect.Type { return maps.Clone(formats) }

// Shape describes what a file can have at one place: keys, the items of a list or a map, or a value.
type Shape struct {
	// Name is that of the struct with the keys, if it has one.
	Name         string
	Keys         map[string]*Shape
	Items, Entry *Shape
	// Rule is nil if the place takes no single value.
	Rule *input.Rule
	// OwnNotation is set if the type decides by itself which single values it takes.
	OwnNotation bool
	// KeysSuffice is set for a map that can also be written as a list of its keys.
	KeysSuffice bool
	// Doc describes the value of a key.
	Doc string
}

// ShapeOf describes the files that decode into a type.
func ShapeOf(t reflect.Type) *Shape { return shapeOf(t, "") }

func shapeOf(t reflect.Type, tag reflect.StructTag) *Shape {
	s := new(Shape)
	switch t.Kind() {
	case reflect.Pointer:
		return shapeOf(t.Elem(), tag)
	case reflect.Slice:
		s.Items = shapeOf(t.Elem(), tag)
	case reflect.Map:
		s.Entry, s.KeysSuffice = shapeOf(t.Elem(), tagOfEntries(tag)), tag.Get("keys") != ""
	case reflect.Struct:
		s.Name, s.Keys = t.Name(), map[string]*Shape{}
		fields, _ := fieldsOf(t)
		for key, field := range fields {
			s.Keys[key] = shapeOf(field.Type, field.Tag)
			s.Keys[key].Doc = field.Tag.Get("doc")
		}
	default:
		s.Rule = new(ruleOf(t, tag))
	}
	if short, ok := shortField(t); ok {
		s.Rule = new(ruleOf(short.Type, short.Tag))
	} else if reflect.PointerTo(t).Implements(reflect.TypeFor[yaml.Unmarshaler]()) {
		s.Rule, s.OwnNotation = &input.Rule{Type: input.TypeText}, true
	}
	return s
}

// ruleOf returns the rule of a value. Without a tag, a string is a word, and a number is not negative.
// The API's types have their choices in the tag "enum".
func ruleOf(t reflect.Type, tag reflect.StructTag) input.Rule {
	switch zero := reflect.Zero(t); {
	case tag.Get("input") != "":
		return input.MustRule(tag.Get("input"))
	case tag.Get("enum") != "":
		return input.Rule{Type: input.TypeKeyword, Choices: input.List(tag.Get("enum"))}
	case t == reflect.TypeFor[time.Duration]():
		return input.Rule{Type: input.TypeDuration, Min: "0s"}
	case zero.CanInt(), zero.CanUint():
		return input.Rule{Type: input.TypeCount, Min: "0"}
	case zero.CanFloat():
		return input.Rule{Type: input.TypeNumber, Min: "0"}
	case t.Kind() == reflect.Bool:
		return input.Rule{Type: input.TypeBool}
	}
	return input.Rule{Type: input.TypeWord}
}

// tagOfEntries returns the part of a map's tag that applies to its values.
func tagOfEntries(tag reflect.StructTag) reflect.StructTag {
	return reflect.StructTag(strings.Replace(string(tag), `keys:"true"`, "", 1))
}

// knownStructs has the results of fieldsOf by type, because a file can have thousands of documents.
var knownStructs sync.Map

// fieldsOf returns a struct's fields by their keys, and the sorted keys.
func fieldsOf(t reflect.Type) (map[string]reflect.StructField, []string) {
	type result struct {
		fields map[string]reflect.StructField
		keys   []string
	}
	if known, ok := knownStructs.Load(t); ok {
		return known.(result).fields, known.(result).keys
	}
	fields := map[string]reflect.StructField{}
	for _, field := range reflect.VisibleFields(t) {
		if key, _, _ := strings.Cut(cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json")), ","); key != "" && key != "-" {
			fields[key] = field
		}
	}
	keys := slices.Sorted(maps.Keys(fields))
	knownStructs.Store(t, result{fields, keys})
	return fields, keys
}

func shortField(t reflect.Type) (reflect.StructField, bool) {
	if t.Kind() == reflect.Struct {
		fields, _ := fieldsOf(t)
		for _, field := range fields {
			if field.Tag.Get("short") != "" {
				return field, true
			}
		}
	}
	return reflect.StructField{}, false
}
