package house

import (
	"os/exec"
	"strings"
	"testing"
)

// The client's tests count too, because `go mod tidy` downloads what they import.
func TestClientNeedsOnlyTheStandardLibrary(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-test", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", "./client", "./client/types")
	list.Dir = root(t)
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: got %q, %v; want packages", out, err)
	}
	for path := range strings.Lines(string(out)) {
		if !strings.HasPrefix(path, module+"client") && !strings.HasPrefix(path, module+"internal/base/retry") {
			t.Errorf("the client imports %s", path)
		}
	}
}
