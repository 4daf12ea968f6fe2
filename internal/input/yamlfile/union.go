package yamlfile

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// Union is a format in which one key of each document says what the others are.
type Union struct {
	Key string
	// Types are structs, by the values of the key.
	Types map[string]reflect.Type
}

// DecodeAll returns a pointer to a struct for each document. With an error, it still returns all that it
// could read, so that the caller can report further problems. A file can be empty.
func (u Union) DecodeAll(name string, data []byte) ([]Document[any], error) {
	roots, err := readRoots(name, data)
	errs := []error{err}
	var documents []Document[any]
	choices := slices.Sorted(maps.Keys(u.Types))
	for _, root := range roots {
		choice, err := u.choose(name, root, choices)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		value := reflect.New(u.Types[choice]).Interface()
		f, err := decodeDocument(name, root, value)
		documents, errs = append(documents, Document[any]{value, f}), append(errs, err, f.objection())
	}
	return documents, errors.Join(errs...)
}

func (u Union) choose(name string, root root, choices []string) (string, error) {
	f := &File{name: name, lines: map[string]int{"": root.Line}}
	if root.ShortTag() != "!!map" {
		return "", f.Errorf("", "a document must have keys and values; put --- between documents")
	}
	for _, e := range slices.Backward(entries(root.Node)) {
		if !strings.EqualFold(e.key.Value, u.Key) {
			continue
		}
		if choice, err := input.Keyword(e.value.Value, choices...); err == nil {
			return choice, nil
		}
		f.lines[u.Key] = e.key.Line
		return "", f.Errorf(u.Key, "%.80q is unknown; %s", e.value.Value, suggest(e.value.Value, choices))
	}
	return "", f.Errorf("", "the document has no %s; add one of %s", u.Key, strings.Join(choices, ", "))
}

// Schema returns the JSON Schema of a document.
func (u Union) Schema(title string) ([]byte, error) {
	d, root := definitions{}, &schema{}
	for _, choice := range slices.Sorted(maps.Keys(u.Types)) {
		shape := ShapeOf(u.Types[choice])
		object := d.object(shape)
		for key, property := range object.Properties {
			property.Description = shape.Keys[key].Doc
		}
		object.Title, object.Required, object.Properties[u.Key] = choice, []string{u.Key}, &schema{Enum: []string{choice}}
		root.AnyOf = append(root.AnyOf, object)
	}
	return d.complete(title, root)
}
