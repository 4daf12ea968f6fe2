package clustercmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

// TestShellIsTheParent runs the test's program again, from a shell with the name of another one.
func TestShellIsTheParent(t *testing.T) {
	if os.Getenv("PRINT_SHELL") != "" {
		shell, err := shellNamed(kit.NewSession(kit.Env{Getenv: os.Getenv}), "")
		fmt.Println("shell", shell, err)
		return
	}
	parent := filepath.Join(t.TempDir(), "pwsh")
	if err := os.Symlink("/bin/sh", parent); err != nil {
		t.Fatal(err)
	}
	got, err := exec.CommandContext(t.Context(), parent, "-c", `PRINT_SHELL=1 "$0" -test.run='^TestShellIsTheParent$'; true`, os.Args[0]).Output()
	if err != nil || !strings.Contains(string(got), "shell powershell <nil>") {
		t.Errorf("got %q, %v; want powershell", got, err)
	}
}
