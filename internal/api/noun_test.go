package api

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// missingIn lists what is missing from a noun's descriptor, given the paths of all routes.
func missingIn(n interface{ describe() description }, paths []string) (missing []string) {
	d := n.describe()
	require := func(ok bool, what string) {
		if !ok {
			missing = append(missing, what)
		}
	}
	require(d.tag != "", "tag")
	require(d.kind != "", "kind")
	require(strings.HasPrefix(d.path, "/v1/"), "path under /v1")
	require(d.notFound.Status() == http.StatusNotFound, "notFound with status 404")
	require(slices.Contains(paths, "GET "+d.path+"/{id}"), "route GET "+d.path+"/{id}")
	if f, ok := n.(interface{ missingFunctions() []string }); ok {
		missing = append(missing, f.missingFunctions()...)
	}
	return missing
}

// missingFunctions lists the required functions that a noun does not define.
func (n *noun[T]) missingFunctions() (missing []string) {
	if n.source == nil {
		missing = append(missing, "source")
	}
	if n.head == nil {
		missing = append(missing, "head")
	}
	return missing
}

func TestNounsAreComplete(t *testing.T) {
	var paths []string
	for _, rt := range newFixture(t).api.routes {
		paths = append(paths, rt.pattern)
	}
	kinds := map[string]bool{}
	for _, n := range nouns {
		d := n.noun.describe()
		for _, what := range missingIn(n.noun, paths) {
			t.Errorf("the descriptor of noun %q has no %s", d.kind, what)
		}
		if kinds[d.kind] || kinds[d.path] {
			t.Errorf("two nouns have the kind %q or the path %s", d.kind, d.path)
		}
		kinds[d.kind], kinds[d.path] = true, true
	}
	if got := missingIn(&noun[struct{}]{}, paths); len(got) != 7 {
		t.Errorf("got findings %q for an empty descriptor, want 7", got)
	}
}

// TestNounFiles checks the source code: each descriptor is in the list of nouns and alone
// in its file, and no service has 20 methods or more.
func TestNounFiles(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	declared := 0
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		inFile := 0
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CompositeLit:
				if generic, ok := n.Type.(*ast.IndexExpr); ok && fmt.Sprint(generic.X) == "noun" {
					inFile++
				}
			case *ast.TypeSpec:
				if i, ok := n.Type.(*ast.InterfaceType); ok && i.Methods.NumFields() >= 20 {
					t.Errorf("%s: interface %s has %d methods, want fewer than 20", name, n.Name, i.Methods.NumFields())
				}
			}
			return true
		})
		if inFile > 1 {
			t.Errorf("%s declares %d nouns, want one per file", name, inFile)
		}
		declared += inFile
	}
	if declared != len(nouns) {
		t.Errorf("%d nouns are declared, but %d are in the list of nouns", declared, len(nouns))
	}
}
