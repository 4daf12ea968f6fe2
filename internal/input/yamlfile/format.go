package yamlfile

import (
	"cmp"
	"maps"
	"reflect"
	"strings"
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
		s.Entry = shapeOf(t.Elem(), tag)
	case reflect.Struct:
		s.Name, s.Keys = t.Name(), map[string]*Shape{}
		for key, field := range fieldsOf(t) {
			s.Keys[key] = shapeOf(field.Type, field.Tag)
		}
	default:
		s.Rule = new(ruleOf(t, tag))
	}
	if short, ok := shortField(t); ok {
		s.Rule = new(ruleOf(short.Type, short.Tag))
	} else if reflect.PointerTo(t).Implements(reflect.TypeFor[yaml.Unmarshaler]()) {
		s.Rule = &input.Rule{Type: input.TypeText}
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

// fieldsOf returns a struct's fields by their keys.
func fieldsOf(t reflect.Type) map[string]reflect.StructField {
	fields := map[string]reflect.StructField{}
	for _, field := range reflect.VisibleFields(t) {
		if key, _, _ := strings.Cut(cmp.Or(field.Tag.Get("yaml"), field.Tag.Get("json")), ","); key != "" && key != "-" {
			fields[key] = field
		}
	}
	return fields
}

func shortField(t reflect.Type) (reflect.StructField, bool) {
	if t.Kind() == reflect.Struct {
		for field := range t.Fields() {
			if field.Tag.Get("short") != "" {
				return field, true
			}
		}
	}
	return reflect.StructField{}, false
}
