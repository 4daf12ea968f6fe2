package main

import (
	"cmp"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/pleiad/pleiad/internal/input"
)

// attributes are those of a resource in its configuration, its plan or its state.
type attributes map[string]tftypes.Value

// as returns the content of a known value. Terraform has checked its type against the schema.
func as[T any](v tftypes.Value) (content T) {
	if v.Type() != nil {
		_ = v.As(&content)
	}
	return content
}

// attributesOf returns a copy, which is empty for null.
func attributesOf(object tftypes.Value) attributes {
	a := attributes{}
	maps.Copy(a, as[map[string]tftypes.Value](object))
	return a
}

// text returns "" for a string that is null or unknown.
func (a attributes) text(name string) string { return as[string](a[name]) }

// object has null for the attributes that are absent.
func (a attributes) object(t tftypes.Type) tftypes.Value {
	all := map[string]tftypes.Value{}
	for name, own := range t.(tftypes.Object).AttributeTypes {
		if all[name] = a[name]; a[name].IsNull() {
			all[name] = tftypes.NewValue(own, nil)
		}
	}
	return tftypes.NewValue(t, all)
}

func text(s string) tftypes.Value { return tftypes.NewValue(tftypes.String, s) }

var unknownText = tftypes.NewValue(tftypes.String, tftypes.UnknownValue)

var capital, underscore = regexp.MustCompile(`[A-Z]`), regexp.MustCompile(`_.`)

// nameOf returns the attribute for a key of files: disk_size_gb for diskSizeGb.
func nameOf(key string) string { return strings.ToLower(capital.ReplaceAllString(key, "_$0")) }

// keyOf is the inverse of nameOf.
func keyOf(name string) string {
	return underscore.ReplaceAllStringFunc(name, func(s string) string { return strings.ToUpper(s[1:]) })
}

// tree is an object of JSON.
type tree = map[string]any

// toJSON returns a known value as documents have it, without what is null.
func toJSON(v tftypes.Value) any {
	switch t := v.Type(); {
	case t.Is(tftypes.String):
		return as[string](v)
	case t.Is(tftypes.Bool):
		return as[bool](v)
	case t.Is(tftypes.Number):
		number, _ := new(as[big.Float](v)).Float64()
		return number
	case t.Is(tftypes.List{}):
		items := []any{}
		for _, item := range as[[]tftypes.Value](v) {
			if !item.IsNull() {
				items = append(items, toJSON(item))
			}
		}
		return items
	}
	entries := tree{}
	for key, entry := range attributesOf(v) {
		if v.Type().Is(tftypes.Object{}) {
			key = keyOf(key)
		}
		if !entry.IsNull() {
			entries[key] = toJSON(entry)
		}
	}
	return entries
}

// fromJSON is the inverse of toJSON.
func fromJSON(t tftypes.Type, content any) tftypes.Value {
	if content == nil {
		return tftypes.NewValue(t, nil)
	}
	entries := map[string]tftypes.Value{}
	switch t := t.(type) {
	case tftypes.List:
		items := []tftypes.Value{}
		for _, item := range content.([]any) {
			items = append(items, fromJSON(t.ElementType, item))
		}
		return tftypes.NewValue(t, items)
	case tftypes.Map:
		for key, entry := range content.(tree) {
			entries[key] = fromJSON(t.ElementType, entry)
		}
	case tftypes.Object:
		for name, own := range t.AttributeTypes {
			entries[name] = fromJSON(own, content.(tree)[keyOf(name)])
		}
	default:
		return tftypes.NewValue(t, content)
	}
	return tftypes.NewValue(t, entries)
}

// patched returns own with what current has at a path. All other values keep the user's spelling.
func patched(own, current any, keys []string) any {
	if len(keys) == 0 {
		return current
	}
	entries := tree{}
	if own != nil {
		maps.Copy(entries, own.(tree))
	}
	theirs, _ := current.(tree) // it is nil if the object has nothing there
	key := *cmp.Or(input.Find(slices.Sorted(maps.Keys(entries)), keys[0], strings.Clone), &keys[0])
	if entries[key] = patched(entries[key], theirs[keys[0]], keys[1:]); entries[key] == nil {
		delete(entries, key)
	}
	return entries
}
