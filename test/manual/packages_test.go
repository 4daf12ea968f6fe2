package manual

import (
	"path"
	"strings"
	"testing"
)

// TestArchitectureListsEveryPackage checks that the overview names each folder with Go code, by its
// path or by the end of its path.
func TestArchitectureListsEveryPackage(t *testing.T) {
	overview := read(t, "docs/architecture.md") + read(t, "docs/develop/controller.md")
	seen := map[string]bool{".": true}
	for _, file := range files(t) {
		dir := path.Dir(file)
		if !strings.HasSuffix(file, ".go") || seen[dir] || strings.Contains(file, "/testdata/") {
			continue
		}
		seen[dir] = true
		if name := path.Base(dir); !strings.Contains(overview, "`"+name+"`") && !strings.Contains(overview, "/"+name+"`") {
			t.Errorf("neither docs/architecture.md nor docs/develop/controller.md lists the package %s", dir)
		}
	}
}
