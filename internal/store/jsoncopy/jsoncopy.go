// Package jsoncopy returns what encoding a value as JSON and decoding it again would return, without
// doing either. That takes a fraction of the time, and the copy shares the value's strings.
//
// It gives up on what it cannot predict, such as types with their own encoding and invalid UTF-8.
package jsoncopy

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

// Of returns a pointer to a copy of what v points to. If ok is false, the caller must use package json.
func Of(v any) (_ any, ok bool) {
	from := reflect.ValueOf(v).Elem()
	to := reflect.New(from.Type())
	return to.Interface(), shapeOf(from.Type()).copy(to.Elem(), from)
}

// shape is how JSON treats a type.
type shape struct {
	// opaque is set if JSON may change a value in other ways than by omitting fields.
	opaque bool
	elem   *shape  // of a pointer, a slice, an array or a map
	fields []field // of a struct, if JSON has them
}

type field struct {
	index               []int
	shape               *shape
	omitEmpty, omitZero bool
}

// copy sets to, which must be zero.
func (s *shape) copy(to, from reflect.Value) (ok bool) {
	switch kind := from.Kind(); {
	case isNil(from):
	case s.opaque:
		return false
	case kind == reflect.String:
		to.SetString(from.String())
		return utf8.ValidString(from.String())
	case kind == reflect.Pointer:
		to.Set(reflect.New(from.Type().Elem()))
		return !isNil(from.Elem()) && s.elem.copy(to.Elem(), from.Elem())
	case kind == reflect.Struct:
		return s.copyFields(to, from)
	case kind == reflect.Map:
		return s.copyMap(to, from)
	case kind == reflect.Slice && from.Type().Elem().Kind() == reflect.Uint8:
		to.SetBytes(bytes.Clone(from.Bytes()))
	case kind == reflect.Slice:
		to.Set(reflect.MakeSlice(from.Type(), from.Len(), from.Len()))
		return s.copyElements(to, from)
	case kind == reflect.Array:
		return s.copyElements(to, from)
	default:
		to.Set(from)
	}
	return true
}

func isNil(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		return v.IsNil()
	}
	return false
}

func (s *shape) copyElements(to, from reflect.Value) bool {
	for i := range from.Len() {
		if !s.elem.copy(to.Index(i), from.Index(i)) {
			return false
		}
	}
	return true
}

func (s *shape) copyMap(to, from reflect.Value) bool {
	to.Set(reflect.MakeMapWithSize(from.Type(), from.Len()))
	for key, value := range from.Seq2() {
		copied := reflect.New(value.Type()).Elem()
		if key.Kind() == reflect.String && !utf8.ValidString(key.String()) || !s.elem.copy(copied, value) {
			return false
		}
		to.SetMapIndex(key, copied)
	}
	return true
}

func (s *shape) copyFields(to, from reflect.Value) bool {
	for _, f := range s.fields {
		if v := from.FieldByIndex(f.index); !f.omits(v) && !f.shape.copy(to.FieldByIndex(f.index), v) {
			return false
		}
	}
	return true
}

type zeroer interface{ IsZero() bool }

func (f field) omits(v reflect.Value) bool {
	switch kind := v.Kind(); {
	case isNil(v):
		return true
	case f.omitEmpty && (kind == reflect.Slice || kind == reflect.Map):
		return v.Len() == 0
	case f.omitZero && v.Type().Implements(reflect.TypeFor[zeroer]()):
		return v.Interface().(zeroer).IsZero()
	}
	return f.omitZero && v.IsZero()
}

var shapes sync.Map // by reflect.Type

func shapeOf(t reflect.Type) *shape {
	s, known := shapes.Load(t)
	if !known {
		s, _ = shapes.LoadOrStore(t, describe(t, map[reflect.Type]*shape{}))
	}
	return s.(*shape)
}

// describe notes its results in seen, because types can refer to themselves.
func describe(t reflect.Type, seen map[reflect.Type]*shape) *shape {
	if s := seen[t]; s != nil {
		return s
	}
	s := &shape{opaque: hasOwnEncoding(t)}
	seen[t] = s
	switch t.Kind() {
	case reflect.Interface:
		s.opaque = true
	case reflect.Map:
		s.opaque = s.opaque || hasOwnEncoding(t.Key())
		fallthrough
	case reflect.Pointer, reflect.Slice, reflect.Array:
		s.elem = describe(t.Elem(), seen)
	case reflect.Struct:
		s.addFields(t, nil, map[string]bool{}, seen)
	}
	return s
}

// addFields adds the fields of a struct, or of one that is embedded at index.
func (s *shape) addFields(t reflect.Type, index []int, names map[string]bool, seen map[reflect.Type]*shape) {
	for f := range t.Fields() {
		tag := f.Tag.Get("json")
		name, rest, _ := strings.Cut(tag, ",")
		options, at := strings.Split(rest, ","), slices.Concat(index, f.Index)
		switch {
		case tag == "-", !f.IsExported() && !f.Anonymous:
		case f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct:
			s.addFields(f.Type, at, names, seen)
		case f.Anonymous, names[cmp.Or(name, f.Name)], onlyPointerHasIsZero(f.Type): // JSON has special rules for these
			s.opaque = true
		default:
			names[cmp.Or(name, f.Name)] = true
			s.fields = append(s.fields, field{at, describe(f.Type, seen), slices.Contains(options, "omitempty"), slices.Contains(options, "omitzero")})
		}
	}
}

func onlyPointerHasIsZero(t reflect.Type) bool {
	return !t.Implements(reflect.TypeFor[zeroer]()) && reflect.PointerTo(t).Implements(reflect.TypeFor[zeroer]())
}

func hasOwnEncoding(t reflect.Type) bool {
	return slices.ContainsFunc([]reflect.Type{
		reflect.TypeFor[json.Marshaler](), reflect.TypeFor[json.Unmarshaler](),
		reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[encoding.TextUnmarshaler](),
	}, reflect.PointerTo(t).Implements)
}
