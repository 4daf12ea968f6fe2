package house

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTypesHaveFewMethods(t *testing.T) {
	const maxMethods = 30
	for _, p := range packages(t) {
		names, err := filepath.Glob(filepath.Join(p.Dir, "*.go")) // tests too
		if err != nil {
			t.Fatal(err)
		}
		counts := map[string]int{}
		for _, name := range names {
			countMethods(t, counts, name, nil)
		}
		for name, n := range counts {
			if n > maxMethods {
				t.Errorf("%s: %s has %d methods, want at most %d", p.ImportPath, name, n, maxMethods)
			}
		}
	}
}

// countMethods adds the methods that a file declares to counts, by type. If source is nil,
// it reads the file.
func countMethods(t *testing.T, counts map[string]int, file string, source any) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv != nil {
				receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*"), "[")
				counts[f.Name.Name+"."+receiver]++
			}
		case *ast.TypeSpec:
			if i, ok := n.Type.(*ast.InterfaceType); ok {
				counts[f.Name.Name+"."+n.Name.Name] += i.Methods.NumFields()
			}
		}
	}
}

func TestCountMethods(t *testing.T) {
	got := map[string]int{}
	countMethods(t, got, "p.go", `package p
		type I interface { A(); B(); C() }
		func (T[X]) A() {}
		func (t *T[_]) B() {}
		func C() {}`)
	if want := map[string]int{"p.I": 3, "p.T": 2}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestControlPackagesAreSmall(t *testing.T) {
	const maxLines = 2600
	for _, p := range packages(t) {
		if !strings.HasPrefix(p.ImportPath, module+control) {
			continue
		}
		lines := 0
		for _, name := range p.GoFiles {
			source, err := os.ReadFile(filepath.Join(p.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			lines += bytes.Count(source, []byte("\n"))
		}
		if lines > maxLines {
			t.Errorf("%s has %d lines without its tests, want at most %d", p.ImportPath, lines, maxLines)
		}
	}
}
