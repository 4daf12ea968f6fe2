package manifest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Differences are in the order of the document's fields.
type Differences []model.Difference

// In returns the differences in a field, or inside it.
func (all Differences) In(path ...string) Differences {
	return all.Where(func(d model.Difference) bool {
		return len(d.Path) >= len(path) && slices.Equal(d.Path[:len(path)], path)
	})
}

// Fixed returns the differences that need a new object.
func (all Differences) Fixed() Differences {
	return all.Where(func(d model.Difference) bool { return d.Fixed })
}

// Where returns the differences that match.
func (all Differences) Where(match func(model.Difference) bool) (found Differences) {
	for _, d := range all {
		if match(d) {
			found = append(found, d)
		}
	}
	return found
}

// Compare returns where the description of an object differs from the document that it should match. It
// returns the differences in initial fields separately, because nothing can remove them.
func Compare(want, have Document) (changed, ignored Differences) {
	var c comparison
	c.compare(position{path: make([]string, 0, 8)}, reflect.ValueOf(want).Elem(), reflect.ValueOf(have).Elem())
	return c.changed, c.ignored
}

type comparison struct{ changed, ignored Differences }

// position is a place in a document.
type position struct {
	path           []string
	field          *Field
	fixed, initial bool
	// exact is set where a zero value is a choice: behind a pointer, and in a map.
	exact bool
}

func (p position) below(key string) position {
	p.path = append(p.path, key)
	return p
}

func (c *comparison) compare(at position, want, have reflect.Value) {
	switch {
	case !at.exact && want.IsZero():
	case want.Type() == secretType:
		if want.Interface().(Secret).differsFrom(have.Interface().(Secret)) {
			c.add(at, textOf(at.field, have), "(new secret)")
		}
	case want.Kind() == reflect.Pointer:
		at.exact = true
		c.compare(at, pointee(want), pointee(have))
	case want.Kind() == reflect.Struct:
		c.compareFields(at, want, have)
	case want.Kind() == reflect.Map:
		c.compareEntries(at, want, have)
	default:
		from, to := textOf(at.field, have), textOf(at.field, want)
		if sameName := at.field.Ref != "" && strings.EqualFold(from, to); from != to && !sameName {
			c.add(at, from, to)
		}
	}
}

func (c *comparison) compareFields(at position, want, have reflect.Value) {
	for _, f := range FieldsOf(want.Type()) {
		if f.Identifies || f.Instruction || f.Internal {
			continue
		}
		inner := at.below(f.Key)
		inner.field, inner.fixed, inner.initial = f, at.fixed || f.Fixed, at.initial || f.Initial
		c.compare(inner, want.FieldByIndex(f.Index), have.FieldByIndex(f.Index))
	}
}

func (c *comparison) compareEntries(at position, want, have reflect.Value) {
	at.exact = want.Type().Elem().Kind() != reflect.Struct
	for _, key := range sortedKeys(want, have) {
		switch w, h := entryOf(want, key), entryOf(have, key); {
		case w.IsValid() && h.IsValid():
			c.compare(at.below(key), w, h)
		case w.IsValid() && at.field.Partial:
			c.compare(at.below(key), w, reflect.Zero(w.Type()))
		case w.IsValid():
			c.add(at.below(key), "", textOf(at.field, w))
		case !at.field.Partial:
			c.add(at.below(key), textOf(at.field, h), "")
		}
	}
}

func (c *comparison) add(at position, from, to string) {
	d := model.Difference{Path: slices.Clone(at.path), From: from, To: to, Fixed: at.fixed}
	if at.initial {
		c.ignored = append(c.ignored, d)
	} else {
		c.changed = append(c.changed, d)
	}
}

// textOf returns a value in one line.
func textOf(f *Field, v reflect.Value) string {
	var parts []string
	switch v = pointee(v); {
	case v.Kind() == reflect.String:
		return v.String()
	case v.Type() == secretType && v.IsZero():
		return ""
	case v.Type() == secretType:
		return "(secret)"
	case v.Kind() == reflect.Slice:
		for _, item := range v.Seq2() {
			parts = append(parts, textOf(f, item))
		}
		if f.Unordered {
			slices.Sort(parts)
		}
		return strings.Join(parts, ", ")
	case v.Kind() == reflect.Map:
		for _, key := range sortedKeys(v) {
			parts = append(parts, key+": "+textOf(f, entryOf(v, key)))
		}
	case v.Kind() == reflect.Struct:
		for _, inner := range FieldsOf(v.Type()) {
			if value := v.FieldByIndex(inner.Index); !value.IsZero() {
				parts = append(parts, inner.Key+": "+textOf(inner, value))
			}
		}
	default:
		return fmt.Sprint(v.Interface())
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// ClearRemoved gives a document an empty value for what an earlier version of it has had, if the field Clears.
func ClearRemoved(d, earlier Document) {
	clearRemoved(reflect.ValueOf(d).Elem(), reflect.ValueOf(earlier).Elem())
}

func clearRemoved(now, earlier reflect.Value) {
	for _, f := range FieldsOf(now.Type()) {
		is, was := now.FieldByIndex(f.Index), earlier.FieldByIndex(f.Index)
		if !f.Clears || was.IsZero() {
			continue
		}
		if is.IsZero() {
			is.Set(emptyOf(f.Type))
		}
		if is.Kind() == reflect.Map {
			clearRemovedEntries(f, is, was)
		}
	}
}

func clearRemovedEntries(f *Field, now, earlier reflect.Value) {
	for _, key := range sortedKeys(earlier) {
		if f.Partial && input.Find(sortedKeys(now), key, strings.Clone) == nil {
			now.SetMapIndex(reflect.ValueOf(key), reflect.Zero(f.Type.Elem()))
		}
	}
	editEntries(now, func(key string, entry reflect.Value) {
		if was := entryOf(earlier, key); was.Kind() == reflect.Struct {
			clearRemoved(entry, was)
		}
	})
}

// emptyOf returns a map, a list or a pointer that is empty, but not omitted.
func emptyOf(t reflect.Type) reflect.Value {
	switch t.Kind() {
	case reflect.Map:
		return reflect.MakeMap(t)
	case reflect.Slice:
		return reflect.MakeSlice(t, 0, 0)
	default:
		return reflect.New(t.Elem())
	}
}
