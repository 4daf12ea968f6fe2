// Package programtest builds small programs that tests run, such as the first process of a container.
package programtest

import (
	"embed"
	"io/fs"
	"os"
	"os/exec"
	"testing"
)

// Build compiles the Go files in a folder of source into a static program at output. They can import
// only the standard library. The source is embedded so that Go's test cache notices a change of it.
func Build(t testing.TB, source embed.FS, folder, output string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, source); err != nil {
		t.Fatal(err)
	}
	files, err := fs.Glob(source, folder+"/*.go")
	if err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", append([]string{"build", "-trimpath", "-ldflags=-s -w", "-o", output}, files...)...)
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", folder, err, out)
	}
}
