// Package yamlfile reads YAML and JSON files that people write. Text stays as it was written, also
// if it looks like a number or a boolean. Unknown keys are refused, and each error names the file
// and the line. The package is pure.
//
// A field's tag "input" has its input.Rule, which for a list or a map applies to each value. Without
// the tag, the field's type decides; see ruleOf. The field with the tag "short" takes a single value that is written
// in place of the whole struct. A map with the tag "keys" also takes a list of its keys.
package yamlfile

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// File knows the lines of a decoded file, so that checks of its values can name them.
type File struct {
	name  string
	lines map[string]int
	// Objections are the problems that did not keep Read from filling in the values.
	Objections []Objection
}

// Objection is about a value that breaks its rule, or that YAML reads differently than it looks.
type Objection struct {
	Path string
	// Advisory is set if a program can work with the value, such as a text that is too long.
	Advisory bool
	Err      error
}

func (f *File) objection() error {
	var errs []error
	for _, o := range f.Objections {
		errs = append(errs, o.Err)
	}
	return errors.Join(errs...)
}

// Document is one of several documents in a file.
type Document[T any] struct {
	Value T
	File  *File
}

// Decode reads the only document of a file into the struct that v points to, whose fields have json
// tags or yaml tags. A type that implements yaml.Unmarshaler may also accept a scalar in place of
// its fields.
func Decode(name string, data []byte, v any) (*File, error) {
	f, err := Read(name, data, v)
	if f == nil {
		return nil, err
	}
	return f, errors.Join(err, f.objection())
}

// Read is like Decode, but leaves the objections to the caller. It is for files that are also stored,
// and must stay readable when the rules become stricter.
func Read(name string, data []byte, v any) (*File, error) {
	roots, err := nonEmptyDocuments(name, data)
	if err != nil {
		return nil, err
	}
	if len(roots) > 1 {
		return nil, fmt.Errorf("%s:%d: a second document starts here, but the file must have one; remove the --- before it", name, roots[1].Line)
	}
	return decodeDocument(name, roots[0], v)
}

// DecodeAll is like Decode for a file that can have several documents.
func DecodeAll[T any](name string, data []byte) ([]Document[T], error) {
	roots, err := nonEmptyDocuments(name, data)
	if err != nil {
		return nil, err
	}
	documents, errs := make([]Document[T], len(roots)), make([]error, len(roots))
	for i, root := range roots {
		f, err := decodeDocument(name, root, &documents[i].Value)
		documents[i].File, errs[i] = f, errors.Join(err, f.objection())
	}
	return documents, errors.Join(errs...)
}

func decodeDocument(name string, root root, v any) (*File, error) {
	f := &File{name: name, lines: map[string]int{"": root.Line}}
	for _, err := range root.doubts {
		f.Objections = append(f.Objections, Objection{Advisory: true, Err: err})
	}
	return f, f.decode("", root.Node, reflect.ValueOf(v).Elem(), "")
}

// Has reports whether the file has the key at a path, with or without a value.
func (f *File) Has(path string) bool { return f.lines[path] != 0 }

// Errorf returns an error about the value at a path, such as "roles.server.counts.0". If the file
// does not have the value, the error has the line of the closest parent.
func (f *File) Errorf(path, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	if path != "" {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return fmt.Errorf("%s:%d: %w", f.name, f.Line(path), err)
}

// Line returns the line of the value at a path, or of its closest parent.
func (f *File) Line(path string) int {
	for f.lines[path] == 0 && path != "" {
		path = path[:max(strings.LastIndex(path, "."), 0)]
	}
	return max(f.lines[path], 1)
}
