package house

import (
	"go/ast"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// statements counts statements, declarations and fields. Blank lines, comments and line breaks cost
// nothing, and neither does the if with which a step returns its error.
func statements(s source) int {
	count := 0
	ast.Inspect(s.File, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt, *ast.DeclStmt:
		case *ast.IfStmt:
			if passesErrorOn(n) {
				count-- // for its return
			} else {
				count++
			}
		case ast.Stmt, *ast.FuncDecl, *ast.TypeSpec, *ast.ValueSpec:
			count++
		case *ast.StructType:
			count += len(n.Fields.List)
		case *ast.InterfaceType:
			count += len(n.Methods.List)
		}

		return true
	})

	return count
}

func passesErrorOn(s *ast.IfStmt) bool {
	if types.ExprString(s.Cond) != "err != nil" || s.Else != nil || len(s.Body.List) != 1 {
		return false
	}

	_, returns := s.Body.List[0].(*ast.ReturnStmt)

	return returns
}

// everyRoute is a table with a row for each route of the API.
const everyRoute = "client/client_test.go"

func TestFilesAndPackagesAreSmall(t *testing.T) {
	const maxInFile, maxInControlPackage = 360, 1260

	inPackage := map[string]int{}
	for _, s := range sources(t) {
		n := statements(s)
		if n > maxInFile && s.name != everyRoute {
			t.Errorf("%s has %d statements, want at most %d: split it", s.name, n, maxInFile)
		}
		if strings.HasPrefix(s.name, control+"/") && !s.isTest() {
			inPackage[path.Dir(s.name)] += n
		}
	}

	for dir, n := range inPackage {
		if n > maxInControlPackage {
			t.Errorf("%s has %d statements without its tests, want at most %d: split it", dir, n, maxInControlPackage)
		}
	}
}

func TestLooseCodeCostsNoMore(t *testing.T) {
	const dense = `package p
		func f() error { a(); return b(1, 2) }`
	const loose = `package p

		// f has a comment.
		func f() error {
			if err := a(); err != nil {
				return err
			}

			return b(
				1,
				2,
			)
		}`

	for _, text := range []string{dense, loose} {
		if got := statements(parse(t, "p.go", []byte(text))); got != 3 {
			t.Errorf("got %d statements, want 3 in\n%s", got, text)
		}
	}
}

func TestTypesHaveFewMethods(t *testing.T) {
	const maxMethods = 30
	for name, n := range countMethods(sources(t)) {
		if n > maxMethods {
			t.Errorf("%s has %d methods that no interface demands, want at most %d", name, n, maxMethods)
		}
	}
}

// countMethods counts the methods of each type and interface. A type has no choice about those of
// the interfaces that it implements, so they count only for the interface.
func countMethods(files []source) map[string]int {
	counts, methods := map[string]int{}, map[string][]string{}
	var interfaces [][]string
	for _, s := range files {
		prefix := path.Dir(s.name) + ": " + s.Name.Name + "."
		for n := range ast.Preorder(s.File) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil {
					receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*"), "[")
					methods[prefix+receiver] = append(methods[prefix+receiver], n.Name.Name)
				}
			case *ast.TypeSpec:
				if i, ok := n.Type.(*ast.InterfaceType); ok {
					counts[prefix+n.Name.Name] = i.Methods.NumFields()
					interfaces = append(interfaces, methodNames(i))
				}
			}
		}
	}

	for name, all := range methods {
		own := slices.Clone(all)
		for _, demanded := range interfaces {
			if missing := func(m string) bool { return !slices.Contains(all, m) }; !slices.ContainsFunc(demanded, missing) {
				own = slices.DeleteFunc(own, func(m string) bool { return slices.Contains(demanded, m) })
			}
		}
		counts[name] = len(own)
	}

	return counts
}

func methodNames(i *ast.InterfaceType) (names []string) {
	for _, field := range i.Methods.List {
		for _, name := range field.Names {
			names = append(names, name.Name)
		}
	}

	return names
}

func TestCountMethods(t *testing.T) {
	got := countMethods([]source{parse(t, "d/p.go", []byte(`package p
		type I interface { A(); B(); C() }
		type J interface { D() }
		func (T[X]) A() {}
		func (t *T[_]) B() {}
		func (T[X]) D() {}
		func C() {}`))})

	if want := map[string]int{"d: p.I": 3, "d: p.J": 1, "d: p.T": 2}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
