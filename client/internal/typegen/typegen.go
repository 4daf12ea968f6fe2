// Package typegen derives the public package client/types from the source of internal/model, so that
// each field is described once. `make docs` runs it.
//
// It copies the declarations that the client mentions, those in extras, and all that these refer to.
package typegen

import (
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Header starts each generated file.
const Header = "// Code generated from internal/model by `make docs`. DO NOT EDIT.\n"

// declaration is a type, a function, a method or a group of constants of the model.
type declaration struct {
	file string
	// names select the declaration. A method is Type.Name, and constants also have the name of their type.
	names []string
	code  string
	// uses are the identifiers in the code.
	uses   []string
	public bool
}

// Generate returns the files of package types by name, given the directories of the two packages.
func Generate(model, client fs.FS) (map[string]string, error) {
	all, err := declarationsIn(model)
	if err != nil {
		return nil, err
	}
	roots, err := mentionsIn(client)
	if err != nil {
		return nil, err
	}
	for _, name := range append(roots, extras...) {
		if !publish(all, name) {
			return nil, fmt.Errorf("the model has no %s; programs may use it, so put it back", name)
		}
	}
	files := map[string]string{}
	for _, d := range all {
		if d.public {
			files[d.file] += d.code + "\n\n"
		}
	}
	for name, code := range files {
		formatted, err := format.Source([]byte(Header + "\npackage types\n\n" + importsOf(code) + code))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		files[name] = string(formatted)
	}
	return files, nil
}

// publish marks the declarations with a name, and those that they use. It reports whether there are any.
func publish(all []*declaration, name string) (found bool) {
	for _, d := range all {
		if !slices.Contains(d.names, name) {
			continue
		}
		found = true
		if !d.public {
			d.public = true
			for _, used := range d.uses {
				publish(all, used)
			}
		}
	}
	return found
}

// sourcesIn returns the Go files of a directory by name, without tests.
func sourcesIn(dir fs.FS) (map[string]string, error) {
	names, err := fs.Glob(dir, "*.go")
	if err != nil {
		return nil, err
	}
	sources := map[string]string{}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		content, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		sources[name] = string(content)
	}
	return sources, nil
}

var mention = regexp.MustCompile(`\btypes\.([A-Z]\w*)`)

func mentionsIn(client fs.FS) (names []string, _ error) {
	sources, err := sourcesIn(client)
	for text := range maps.Values(sources) {
		for _, found := range mention.FindAllStringSubmatch(text, -1) {
			names = append(names, found[1])
		}
	}
	return names, err
}

func declarationsIn(model fs.FS) (all []*declaration, _ error) {
	sources, err := sourcesIn(model)
	if err != nil {
		return nil, err
	}
	trees, shared := map[string]*ast.File{}, inlined{}
	for name, text := range sources {
		const mode = parser.ParseComments | parser.SkipObjectResolution
		if trees[name], err = parser.ParseFile(token.NewFileSet(), name, text, mode); err != nil {
			return nil, err
		}
		shared.add(file{name, text, trees[name].FileStart, nil}, trees[name])
	}
	for name, syntax := range trees {
		f := file{name, sources[name], syntax.FileStart, shared}
		for _, decl := range syntax.Decls {
			switch decl := decl.(type) {
			case *ast.FuncDecl:
				all = append(all, f.function(decl))
			case *ast.GenDecl:
				all = append(all, f.typeOrValues(decl))
			}
		}
	}
	return all, nil
}

var (
	comment = regexp.MustCompile(`//.*`)
	// allowedImport matches the packages that copied functions may use. With any other, the result does not compile.
	allowedImport = regexp.MustCompile(`\b(cmp|errors|fmt|maps|slices|strconv|strings|time)\.[A-Z]`)
)

// importsOf leaves sorting and duplicates to the formatter.
func importsOf(code string) string {
	var paths []string
	for _, found := range allowedImport.FindAllStringSubmatch(comment.ReplaceAllString(code, ""), -1) {
		paths = append(paths, `"`+found[1]+`"`)
	}
	if len(paths) == 0 {
		return ""
	}
	return "import (\n" + strings.Join(paths, "\n") + "\n)\n\n"
}
