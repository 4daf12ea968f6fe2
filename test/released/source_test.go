package released

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// search returns the matches of a pattern's group in the Go files under dirs, without tests.
func (p *program) search(t *testing.T, pattern string, dirs ...string) (found []string) {
	t.Helper()
	re := regexp.MustCompile(pattern)
	for _, dir := range dirs {
		check(t, filepath.WalkDir(filepath.Join(p.source, dir), func(file string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") {
				for _, m := range re.FindAllStringSubmatch(read(t, file), -1) {
					found = append(found, m[1])
				}
			}
			return err
		}))
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func (p *program) routePatterns(t *testing.T) []string {
	t.Helper()
	return p.search(t, `"((?:GET|POST|PUT|PATCH|DELETE) /[\w/{}.-]*[\w}])"`, "internal/api")
}

// commands returns the commands with their flags, and the variables that the program reads.
func (p *program) commands(t *testing.T) surface {
	t.Helper()
	facts := parseSurface(run(t, "", p.binary, "probe-commands"))
	for _, name := range p.search(t, `"(PLEIAD_[A-Z_]*[A-Z])"`, "cmd", "internal") {
		if !strings.HasPrefix(name, "PLEIAD_TEST_") {
			facts.add("environment", "%s", name)
		}
	}
	return facts
}

func (p *program) errorCodes(t *testing.T) surface {
	t.Helper()
	codes := p.search(t, `Code\w+ +Code = "(\w+)"`, "internal/model")
	return parseSurface(run(t, "", p.binary, append([]string{"probe-errors"}, codes...)...))
}

// exportedNames returns the declarations of the packages that other modules can import.
func (p *program) exportedNames(t *testing.T) surface {
	t.Helper()
	all := strings.Fields(run(t, p.source, "go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./..."))
	public := slices.DeleteFunc(all, func(path string) bool { return strings.Contains(path, "/internal/") })
	files := strings.Fields(run(t, p.source, "go", append([]string{"list", "-export", "-f", "{{.Export}}"}, public...)...))
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[slices.Index(public, path)])
	})
	facts := surface{}
	for _, path := range public {
		pkg, err := compiled.Import(path)
		check(t, err)
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				for _, fact := range declarations(pkg.Scope().Lookup(name)) {
					facts.add(path, "%s", fact)
				}
			}
		}
	}
	return facts
}

// declarations describes an object, and for a type also its fields and methods.
func declarations(o types.Object) (facts []string) {
	switch o.(type) {
	case *types.Const:
		return []string{"const " + o.Name() + " " + typeText(o.Type())}
	case *types.Var:
		return []string{"var " + o.Name() + " " + typeText(o.Type())}
	case *types.Func:
		return []string{"func " + o.Name() + " " + typeText(o.Type())}
	}
	if fields, ok := o.Type().Underlying().(*types.Struct); ok {
		facts = append(facts, "type "+o.Name()+" struct")
		for f := range fields.Fields() {
			if f.Exported() {
				facts = append(facts, fmt.Sprintf("field %s.%s %s", o.Name(), f.Name(), typeText(f.Type())))
			}
		}
	} else { // an interface is one fact, because a new method breaks its implementations
		facts = append(facts, "type "+o.Name()+" "+typeText(o.Type().Underlying()))
	}
	for receiver, t := range map[string]types.Type{o.Name(): o.Type(), "*" + o.Name(): types.NewPointer(o.Type())} {
		for m := range types.NewMethodSet(t).Methods() {
			if m.Obj().Exported() {
				facts = append(facts, fmt.Sprintf("method (%s).%s %s", receiver, m.Obj().Name(), typeText(m.Type())))
			}
		}
	}
	return facts
}

// typeText omits the names of a function's parameters, on which callers do not depend.
func typeText(t types.Type) string {
	if f, ok := t.(*types.Signature); ok {
		unnamed := func(tuple *types.Tuple) *types.Tuple {
			var list []*types.Var
			for v := range tuple.Variables() {
				list = append(list, types.NewParam(token.NoPos, nil, "", v.Type()))
			}
			return types.NewTuple(list...)
		}
		t = types.NewSignatureType(nil, nil, nil, unnamed(f.Params()), unnamed(f.Results()), f.Variadic())
	}
	return types.TypeString(t, (*types.Package).Name)
}
