package disks

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Other packages cannot call these functions, so every deletion by a cluster passes the gate.
func TestOnlyTheGateAndUsersDeleteDisks(t *testing.T) {
	deletes := regexp.MustCompile(`\b(discard|beginDelete)\(|\.Deleting = `)
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, file := range files {
		code, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if deletes.Match(code) && !strings.HasSuffix(file, "_test.go") {
			got = append(got, file)
		}
	}
	if want := []string{"gate.go", "operations.go"}; !slices.Equal(got, want) {
		t.Errorf("got deletions in %q, want them only in %q", got, want)
	}
}
