package manifest

import (
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/input"
)

// Field describes a field of a document. Its booleans are the words of the tag "file".
type Field struct {
	reflect.StructField
	// Key is the field's name in files.
	Key string
	// Ref is the kind of object that the field's values name, or its keys if it is a map.
	Ref string
	// Choices are the values of a keyword.
	Choices []string

	Required bool
	// Identifies marks the parts of the object's Key.
	Identifies bool
	// Fixed marks a value that only a new object can change. It also applies to all fields inside.
	Fixed bool
	// Initial marks a value that cannot change either, but is no reason to replace the object.
	Initial bool
	// Clears marks a value that is removed from the object when it is removed from the file.
	Clears bool
	// Partial marks a map whose other keys keep their values.
	Partial bool
	// Unordered marks a list whose order has no meaning.
	Unordered bool
	// Instruction marks a value that says how to apply the document, and that the object does not have.
	Instruction bool
	// Internal marks a value that programs fill in.
	Internal bool
}

var knownFields sync.Map // by reflect.Type

// FieldsOf returns the fields of a struct in their order, including those of embedded structs.
func FieldsOf(t reflect.Type) []*Field {
	if known, ok := knownFields.Load(t); ok {
		return known.([]*Field)
	}
	var fields []*Field
	for _, f := range reflect.VisibleFields(t) {
		if f.Anonymous || !f.IsExported() {
			continue
		}
		words := input.List(f.Tag.Get("file") + "," + t.Field(f.Index[0]).Tag.Get("file"))
		has := func(word string) bool { return slices.Contains(words, word) }
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		fields = append(fields, &Field{
			StructField: f, Key: key, Ref: f.Tag.Get("ref"), Choices: input.List(f.Tag.Get("enum")),
			Required: has("required"), Identifies: has("identifies"), Fixed: has("fixed"), Initial: has("initial"), Clears: has("clears"),
			Partial: has("partial"), Unordered: has("unordered"), Instruction: has("instruction"), Internal: has("internal"),
		})
	}
	knownFields.Store(t, fields)
	return fields
}

// visitor gets a field, the keys that lead to it, and its value, which it can change. It must not keep the keys.
type visitor func(path []string, f *Field, v reflect.Value)

// walk visits all fields of a document, and of the structs in it that are not omitted.
func walk(d Document, visit visitor) { walkValue(make([]string, 0, 8), reflect.ValueOf(d), visit) }

func walkValue(path []string, v reflect.Value, visit visitor) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Struct:
		for _, f := range FieldsOf(v.Type()) {
			at, value := append(path, f.Key), v.FieldByIndex(f.Index)
			if visit(at, f, value); !value.IsZero() {
				walkValue(at, value, visit)
			}
		}
	case v.Kind() == reflect.Map && v.Type().Elem().Kind() == reflect.Struct:
		editEntries(v, func(key string, entry reflect.Value) { walkValue(append(path, key), entry, visit) })
	}
}

// editEntries lets a function change each value of a map.
func editEntries(m reflect.Value, edit func(key string, entry reflect.Value)) {
	for _, key := range sortedKeys(m) {
		entry := reflect.New(m.Type().Elem()).Elem()
		entry.Set(entryOf(m, key))
		edit(key, entry)
		m.SetMapIndex(reflect.ValueOf(key), entry)
	}
}

func entryOf(m reflect.Value, key string) reflect.Value { return m.MapIndex(reflect.ValueOf(key)) }

func sortedKeys(maps ...reflect.Value) (keys []string) {
	for _, m := range maps {
		for _, key := range m.MapKeys() {
			keys = append(keys, key.String())
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// pointee returns what a pointer points to, which is zero for nil. It returns other values as they are.
func pointee(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Pointer && v.IsNil() {
		return reflect.Zero(v.Type().Elem())
	}
	return reflect.Indirect(v)
}

// Carry returns a T with those fields of a struct that have the same name and type there, pointer or not.
// That takes a plain field from an object to its document, and from there to a request, without further code.
// Lists and maps are shared.
func Carry[T any](from any) *T {
	to := new(T)
	source, target := reflect.Indirect(reflect.ValueOf(from)), reflect.ValueOf(to).Elem()
	for _, pair := range pairsOf(source.Type(), target.Type()) {
		value, into := source.FieldByIndex(pair.from), target.FieldByIndex(pair.to)
		if value.IsZero() {
			continue
		}
		if into.Kind() == reflect.Pointer {
			into.Set(reflect.New(into.Type().Elem()))
		}
		reflect.Indirect(into).Set(reflect.Indirect(value))
	}
	return to
}

// fieldPair has the indexes of the same field in two structs.
type fieldPair struct{ from, to []int }

var knownPairs sync.Map // by two reflect.Types

func pairsOf(from, to reflect.Type) (pairs []fieldPair) {
	if known, ok := knownPairs.Load([2]reflect.Type{from, to}); ok {
		return known.([]fieldPair)
	}
	plain := func(t reflect.Type) reflect.Type { return pointee(reflect.Zero(t)).Type() }
	for _, f := range FieldsOf(from) {
		if other, ok := to.FieldByName(f.Name); ok && plain(other.Type) == plain(f.Type) {
			pairs = append(pairs, fieldPair{f.Index, other.Index})
		}
	}
	knownPairs.Store([2]reflect.Type{from, to}, pairs)
	return pairs
}

// CarryChanged is like Carry for the fields of a document that differ from its object. It also returns the
// differences that the result covers.
func CarryChanged[T any](from Document, changed Differences) (_ *T, covered Differences) {
	source := reflect.ValueOf(from).Elem()
	reduced, pairs := reflect.New(source.Type()), pairsOf(source.Type(), reflect.TypeFor[T]())
	for _, f := range FieldsOf(source.Type()) {
		carried := slices.ContainsFunc(pairs, func(p fieldPair) bool { return slices.Equal(p.from, f.Index) })
		if own := changed.In(f.Key); carried && len(own) > 0 {
			reduced.Elem().FieldByIndex(f.Index).Set(source.FieldByIndex(f.Index))
			covered = append(covered, own...)
		}
	}
	return Carry[T](reduced.Interface()), covered
}
