package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/model"
)

// Source is a document with its lines in a file.
type Source struct {
	Document
	File *yamlfile.File
}

// Read returns the documents of a file. With an error, it still returns all that it could read.
func Read(name string, data []byte) ([]Source, error) {
	decoded, err := format.DecodeAll(name, data)
	sources := make([]Source, len(decoded))
	for i, d := range decoded {
		sources[i] = Source{d.Value.(Document), d.File}
	}
	return sources, err
}

// Decode reads the document of one object in JSON or YAML. Only JSON can have the values of secrets.
func Decode(text string) (Document, error) {
	if d := decodeJSON(text); d != nil {
		return d, nil
	}
	sources, err := Read("document", []byte(text))
	if err == nil && (len(sources) != 1 || sources[0].Key().Kind == KindSet) {
		err = errors.New("a document must describe exactly one object")
	}
	if err != nil {
		const longest = 4 << 10
		return nil, model.Errorf(model.CodeInvalidEntity, "%s", model.ClipBytes(err.Error(), longest))
	}
	return sources[0].Document, nil
}

// decodeJSON returns nil for anything but what Encode writes. Read is slower, and says what is wrong.
func decodeJSON(text string) Document {
	var h Header
	if json.Unmarshal([]byte(text), &h) != nil || !slices.Contains(Kinds, h.Kind) {
		return nil
	}
	d, decoder := h.Kind.New(), json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(d) != nil {
		return nil
	}
	return d
}

// DecodeStored reads a result of Encode. It skips unknown fields, which a later release may have written.
func DecodeStored(text string) (Document, error) {
	var h Header
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		return nil, err
	}
	if h.Kind.Type() == nil {
		return nil, fmt.Errorf("this release does not know documents of kind %s", h.Kind)
	}
	d := h.Kind.New()
	return d, json.Unmarshal([]byte(text), d)
}

// Errorf returns an error about a field, such as pools.batch.flavor.
func Errorf(field, format string, args ...any) *model.Error {
	return model.Errorf(model.CodeInvalidEntity, format, args...).With("field", field)
}

// Validate checks what a document needs whatever the server has, and gives its keywords their usual spelling.
func Validate(d Document) error {
	var errs []error
	walk(d, func(path []string, f *Field, v reflect.Value) {
		switch {
		case v.IsZero() && f.Required:
			errs = append(errs, Errorf(strings.Join(path, "."), "the field is required"))
		case f.Ref == string(KindProject) && !v.IsZero() && strings.Count(v.String(), "/") != 1:
			errs = append(errs, Errorf(strings.Join(path, "."), "must be TENANT/PROJECT (was %q)", model.Clip(v.String())))
		case len(f.Choices) > 0:
			respell(v, f.Choices)
		}
	})
	if own, ok := d.(interface{ validate() error }); ok {
		errs = append(errs, own.validate())
	}
	return errors.Join(errs...)
}

// respell leaves an unknown keyword for the operation to refuse.
func respell(v reflect.Value, choices []string) {
	switch v.Kind() {
	case reflect.Map, reflect.Slice:
		for _, item := range v.Seq2() {
			respell(item, choices)
		}
	default:
		if v.IsZero() {
			return
		}
		if word, err := input.Keyword(v.String(), choices...); err == nil {
			v.SetString(word)
		}
	}
}

// MissingKey is the entry in an error's data that has the folded key of a missing object.
const MissingKey = "missing"

// Reference is a field that names another object.
type Reference struct {
	Path []string
	To   Key
}

// References returns the objects that a document names.
func References(d Document) (all []Reference) {
	walk(d, func(path []string, f *Field, v reflect.Value) {
		if f.Ref == "" {
			return
		}
		for _, name := range namesIn(pointee(v)) {
			all = append(all, Reference{slices.Clone(path), referenced(d.Key(), f.Ref, name)})
		}
	})
	return all
}

func namesIn(v reflect.Value) []string {
	switch {
	case v.IsZero():
		return nil
	case v.Kind() == reflect.Map:
		return sortedKeys(v)
	case v.Kind() == reflect.Slice:
		return v.Interface().([]string)
	}
	return []string{v.String()}
}

// referenced returns the key that a name stands for in the document of another key.
func referenced(from Key, ref, name string) Key {
	kind, flavorType, _ := strings.Cut(ref, " ")
	switch to := (Key{Kind: Kind(kind), In: flavorType, Name: name}); {
	case to.Kind == KindProject, to.Kind == KindImage:
		return KeyAt(to.Kind, name)
	case from.Kind == KindWebhook:
		return KeyAt(to.Kind, from.In)
	case to.Kind == KindQuota, to.Kind == KindCluster, to.Kind == KindDisk:
		to.In = from.In
		return to
	default:
		return to
	}
}
