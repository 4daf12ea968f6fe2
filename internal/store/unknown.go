package store

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// During an upgrade, a server rewrites objects in which a newer one has set fields that it does not
// know. The cache keeps the stored JSON of these objects, and a commit merges the changes into it.

// original is an object that has unknown fields, as it was read.
type original struct {
	stored []byte
	known  any
}

// merge returns the JSON of the updated object with the original's unknown fields. o may be nil.
func (o *original) merge(updated []byte) ([]byte, error) {
	if o == nil {
		return updated, nil
	}
	known, err := json.Marshal(o.known)
	if err != nil {
		return nil, err
	}
	return keepUnknown(o.stored, known, updated)
}

// keepUnknown applies the change from known to updated to stored. known is the part of stored that
// this program has decoded. Unknown fields go away only with the value that contains them.
func keepUnknown(stored, known, updated json.RawMessage) (json.RawMessage, error) {
	switch {
	case bytes.Equal(known, updated):
		return stored, nil
	case bytes.Equal(stored, known):
		return updated, nil
	case bothStartWith("{", stored, updated):
		return keepInObject(stored, known, updated)
	case bothStartWith("[", stored, updated):
		return keepInList(stored, known, updated)
	}
	return updated, nil
}

func bothStartWith(prefix string, a, b []byte) bool {
	return bytes.HasPrefix(a, []byte(prefix)) && bytes.HasPrefix(b, []byte(prefix))
}

// decodeEach decodes JSON values. A missing one gives the zero value.
func decodeEach[T any](values ...json.RawMessage) ([]T, error) {
	all := make([]T, len(values))
	for i, v := range values {
		if v == nil {
			continue
		}
		if err := json.Unmarshal(v, &all[i]); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func keepInObject(stored, known, updated json.RawMessage) (json.RawMessage, error) {
	objects, err := decodeEach[map[string]json.RawMessage](stored, known, updated)
	if err != nil {
		return nil, err
	}
	merged, was, is := objects[0], objects[1], objects[2]
	maps.DeleteFunc(merged, func(name string, _ json.RawMessage) bool { return was[name] != nil && is[name] == nil })
	for name, value := range is {
		if merged[name] != nil {
			if value, err = keepUnknown(merged[name], was[name], value); err != nil {
				return nil, err
			}
		}
		merged[name] = value
	}
	return json.Marshal(merged)
}

// keepInList finds each element's earlier version: an equal element, or else one with the same first
// field. In stored types, that is the element's id, name or type.
func keepInList(stored, known, updated json.RawMessage) (json.RawMessage, error) {
	lists, err := decodeEach[[]json.RawMessage](stored, known, updated)
	if err != nil || len(lists[0]) != len(lists[1]) {
		return updated, err
	}
	whole, was, is := lists[0], lists[1], lists[2]
	merged := slices.Clone(is)
	for _, identity := range []func(json.RawMessage) string{func(v json.RawMessage) string { return string(v) }, firstField} {
		unmatched := map[string][]int{}
		for i, element := range was {
			if element != nil {
				id := identity(element)
				unmatched[id] = append(unmatched[id], i)
			}
		}
		for i, element := range is {
			id := identity(element)
			if element == nil || len(unmatched[id]) == 0 {
				continue
			}
			j := unmatched[id][0]
			if merged[i], err = keepUnknown(whole[j], was[j], element); err != nil {
				return nil, err
			}
			unmatched[id], was[j], is[i] = unmatched[id][1:], nil, nil
		}
	}
	return json.Marshal(merged)
}

// firstField returns the text of an object up to the end of its first field, or all of another value.
func firstField(v json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(v))
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return string(v)
	}
	var value json.RawMessage
	if _, err := d.Token(); err != nil || d.Decode(&value) != nil {
		return string(v)
	}
	return string(v[:d.InputOffset()])
}
