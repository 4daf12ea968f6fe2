package manifest

import (
	"crypto/subtle"
	"errors"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Secret says where a password or a key is. Files cannot have the value itself.
type Secret struct {
	File string `json:"file,omitzero" input:"text" doc:"Path, relative to the file that has the document."`
	Env  string `json:"env,omitzero" doc:"Name of an environment variable."`
	// Value is what the client has found there. It is empty if the variable is not set.
	Value string `json:"value,omitzero" yaml:"-"`
}

var secretType = reflect.TypeFor[Secret]()

// UnmarshalYAML refuses a plain value without repeating it.
func (*Secret) UnmarshalYAML(*yaml.Node) error {
	return errors.New("a secret must not be in the file; write {file: PATH} or {env: VARIABLE}")
}

// differsFrom is false if either value is unknown.
func (s Secret) differsFrom(have Secret) bool {
	known := s.Value != "" && (have.Value != "" || have == Secret{})
	return known && subtle.ConstantTimeCompare([]byte(s.Value), []byte(have.Value)) == 0
}

var notInVariable = regexp.MustCompile(`[^A-Z0-9]+`)

// Placeholder returns the reference that stands for one of an object's secrets in an export.
func Placeholder(object Key, field string) Secret {
	return Secret{Env: notInVariable.ReplaceAllString(strings.ToUpper(object.String()+" "+field), "_")}
}

// EachSecret calls a function for the secrets of a document, which it can change.
func EachSecret(d Document, visit func(field string, s *Secret)) {
	walk(d, func(path []string, f *Field, v reflect.Value) {
		switch {
		case f.Type == secretType && !v.IsZero():
			visit(strings.Join(path, "."), v.Addr().Interface().(*Secret))
		case f.Type.Kind() == reflect.Map && f.Type.Elem() == secretType:
			editEntries(v, func(key string, entry reflect.Value) {
				visit(strings.Join(path, ".")+"."+key, entry.Addr().Interface().(*Secret))
			})
		}
	})
}

// Public is like Encode, without what a client has added: the values of secrets, and the content of an image.
func Public(d Document) string {
	d = Clone(d)
	EachSecret(d, func(_ string, s *Secret) { s.Value = "" })
	if image, ok := d.(*Image); ok {
		image.Manifest = ""
	}
	return Encode(d)
}
