package nodeimage

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// buildProgram compiles a program that has the given import path and prints a revision.
func buildProgram(t *testing.T, importPath string, revision int) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module " + importPath + "\n",
		"main.go": fmt.Sprintf("package main\nimport \"os\"\nfunc main() { os.Stdout.WriteString(\"%d\\n\") }\n", revision),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", "program")
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, "program")
}

func TestGivenAgentIsNotCompiled(t *testing.T) {
	program := buildProgram(t, pleiadProgram, model.NodeRevision)
	b := &builder{arch: runtime.GOARCH, options: Options{AgentPath: program}}
	if err := b.useAgent(t.Context(), program); err != nil {
		t.Fatal(err)
	}
	if err := b.compileAgent(t.Context()); err != nil {
		t.Fatal(err)
	}
	if sum, err := fileSum(program); err != nil || b.agentFile != program || b.agentSum != sum {
		t.Errorf("got agent %s with sum %s, want %s with %s (%v)", b.agentFile, b.agentSum, program, sum, err)
	}
	if err := checkAgent(t.Context(), program, "riscv64"); err == nil || !strings.Contains(err.Error(), "GOARCH=riscv64") {
		t.Errorf("got %v for another architecture, want a refusal", err)
	}
}

func TestUnsuitableAgentIsRefused(t *testing.T) {
	for program, want := range map[string]string{
		filepath.Join(t.TempDir(), "absent"):                        "no such file",
		buildProgram(t, pleiadProgram+"-agent", model.NodeRevision): "is built from",
		buildProgram(t, pleiadProgram, model.NodeRevision-1):        "does not suit",
	} {
		_, err := Build(t.Context(), Options{AgentPath: program, CacheDir: t.TempDir(), Output: "/absent/image.tar"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestAgentWithoutGo(t *testing.T) {
	program := buildProgram(t, pleiadProgram, model.NodeRevision)
	packaged := filepath.Join(filepath.Dir(program), packagedAgent)
	if err := writeAt(filepath.Dir(packaged), filepath.Base(packaged), []byte("#!/bin/sh\necho v2\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ release, goVersion, want string }{
		{"v2", "", packaged}, {"v2", "go1.27.1", packaged}, {"v3", "", program}, {"v3", "go1.19.8", program}, {"v3", "go1.27.1", ""},
	} {
		b := &builder{arch: runtime.GOARCH, goVersion: tt.goVersion, options: Options{AgentVersion: tt.release}}
		if err := b.findAgent(t.Context(), program); err != nil || b.agentFile != tt.want {
			t.Errorf("%s with %q: got %q and %v, want %q", tt.release, tt.goVersion, b.agentFile, err, tt.want)
		}
	}
}

func TestBuildAsksOnlyForItsTools(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for _, tt := range []struct{ kind, format, want string }{
		{"POSTGRESQL", LXD, "squashfs"}, {"POSTGRESQL", "qcow2", "qemu"}, {"POSTGRESQL", Deb, ""}, {Kubernetes, LXD, "gcc squashfs Go"},
	} {
		r, _, err := findRecipe(tt.kind)
		check(t, err)
		rel, err := r.release("")
		check(t, err)
		err = checkTools(rel.compilation(FromSource), []string{tt.format}, "")
		if got := join(regexp.MustCompile("gcc|Go|qemu|squashfs").FindAllString(fmt.Sprint(err), -1)); got != tt.want {
			t.Errorf("%s as %s: got %v, want only %q of the optional tools", tt.kind, tt.format, err, tt.want)
		}
	}
}
