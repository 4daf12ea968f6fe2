// Package tofutest runs the OpenTofu that hack/install provides. It takes providers only from this machine.
package tofutest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/version"
)

const installed = "/usr/local/lib/pleiad-test/"

// Requirement lets a configuration use Pleiad's provider.
const Requirement = `terraform {
  required_providers {
    pleiad = { source = "pleiad.local/pleiad/pleiad" }
  }
}
`

// Workspace is a directory with a configuration and its state.
type Workspace struct {
	Dir string
	// Env is the whole environment of OpenTofu. A later entry wins.
	Env []string

	t testing.TB
}

// New returns an empty workspace. provider is the path of Pleiad's provider, or of its archive in a release.
func New(t testing.TB, provider string) *Workspace {
	t.Helper()
	if provider == "" {
		t.Fatal("the provider is not built: run these tests with make")
	}
	home := t.TempDir()
	mirror, config := filepath.Join(home, "plugins"), filepath.Join(home, "tofurc")
	dir, place := filepath.Join(mirror, "pleiad.local/pleiad/pleiad"), os.Link // a mirror ignores a symbolic link to an archive
	if filepath.Ext(provider) != ".zip" {
		dir, place = filepath.Join(dir, strings.TrimPrefix(version.Number, "v"), runtime.GOOS+"_"+runtime.GOARCH), os.Symlink
	}
	sources := fmt.Sprintf(`disable_checkpoint = true
provider_installation {
  filesystem_mirror { path = %q }
  filesystem_mirror {
    path    = %q
    include = ["hashicorp/*"]
  }
}`, mirror, installed+"providers")
	err := errors.Join(os.MkdirAll(dir, 0o700), place(provider, filepath.Join(dir, filepath.Base(provider))), os.WriteFile(config, []byte(sources), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return &Workspace{t: t, Dir: t.TempDir(), Env: []string{"HOME=" + home, "TF_CLI_CONFIG_FILE=" + config, "TF_CLI_ARGS=-no-color", "TF_INPUT=0", "CHECKPOINT_DISABLE=1", "GOGC=400"}}
}

// Write writes a file of the workspace.
func (w *Workspace) Write(name, content string) {
	w.t.Helper()
	if err := os.WriteFile(filepath.Join(w.Dir, name), []byte(content), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

// Read returns a file of the workspace.
func (w *Workspace) Read(name string) string {
	w.t.Helper()
	content, err := os.ReadFile(filepath.Join(w.Dir, name))
	if err != nil {
		w.t.Fatal(err)
	}
	return string(content)
}

// Run runs a command, and checks its exit code and parts of its output, in which all white space counts as one
// blank. A part that starts with ! must be absent.
func (w *Workspace) Run(code int, command string, parts ...string) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 15*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, installed+"tofu-1.11.5", strings.Fields(command)...)
	cmd.Dir, cmd.Env = w.Dir, w.Env
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		w.t.Fatalf("tofu %s: got %v, want exit code %d\n%s", command, err, code, out)
	}
	flat := strings.Join(strings.Fields(string(out)), " ")
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(flat, text) == absent {
			w.t.Errorf("tofu %s: got the following, want %q\n%s", command, part, out)
		}
	}
	return string(out)
}

// Apply applies the configuration, and checks that nothing is left to do.
func (w *Workspace) Apply(parts ...string) string {
	w.t.Helper()
	out := w.Run(0, "apply -auto-approve", parts...)
	w.Run(0, "plan -detailed-exitcode")
	return out
}
