package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// release is a release while it is being built.
type release struct {
	// work has intermediate files, and out the finished ones.
	work, out          string
	platforms, formats []string

	// version has no "v" and no commit: 0.5.0.
	version string
	// date is that of the commit, so that building it again gives the same files.
	date time.Time
	// programs has the compiled program of each platform.
	programs map[string]string
	// nodePrograms has the compiled nodePackages of each platform that has a server.
	nodePrograms map[string][]string
	// machinePackages are those that packMachines has written.
	machinePackages []download
}

// file is a file in an archive or a package.
type file struct {
	source, name string
	executable   bool
}

func (f file) mode() os.FileMode {
	if f.executable {
		return 0o755
	}
	return 0o644
}

const ownPlatform = runtime.GOOS + "/" + runtime.GOARCH

func (r *release) build(ctx context.Context) error {
	for _, step := range []func(context.Context) error{
		r.compile, r.identify, r.compileForNodes, r.compileRestic, r.document, r.listDependencies,
		r.packMachines, r.packClients, r.packServers, r.packProviders,
	} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func output(ctx context.Context, env []string, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return out, nil
}

func write(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}

// compile builds the programs. This machine's is always among them, because it writes the man pages.
func (r *release) compile(ctx context.Context) error {
	revision, err := output(ctx, nil, "hack/revision")
	if err != nil {
		return err
	}
	ldflags := "-s -w -X github.com/pleiad/pleiad/internal/base/version.revision=" + string(bytes.TrimSpace(revision))
	r.programs = map[string]string{}
	if program := os.Getenv("PROGRAM"); program != "" {
		r.programs[ownPlatform] = program
	}
	for _, platform := range append([]string{ownPlatform}, r.platforms...) {
		if r.programs[platform] != "" {
			continue
		}
		fmt.Println("compiling for", platform)
		system, arch, _ := strings.Cut(platform, "/")
		r.programs[platform] = filepath.Join(r.work, system+"-"+arch)
		env := []string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + arch}
		if _, err := output(ctx, env, "go", "build", "-trimpath", "-ldflags", ldflags, "-o", r.programs[platform], "./cmd/pleiad"); err != nil {
			return err
		}
	}
	return nil
}

// nodePackages are our programs that "image build" puts into nodes. A release has them, so that
// operators need no Go.
var nodePackages = []string{
	"./cmd/pleiad-agent", "./cmd/pleiad-addons", "./cmd/pleiad-csi",
	"./nodeimage/kubernetes/modules/etcd-backup", "./nodeimage/kubernetes/modules/flannel-cni", "./nodeimage/kubernetes/modules/network-policy",
}

func (r *release) compileForNodes(ctx context.Context) error {
	r.nodePrograms = map[string][]string{}
	for _, platform := range r.platforms {
		arch, isServer := strings.CutPrefix(platform, "linux/")
		if !isServer {
			continue
		}
		dir := filepath.Join(r.work, "node-"+arch) + string(filepath.Separator)
		env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
		args := []string{"build", "-trimpath", "-ldflags", "-s -w -X main.version=v" + r.version, "-o", dir, machinePackage}
		if _, err := output(ctx, env, "go", append(args, nodePackages...)...); err != nil {
			return err
		}
		for _, name := range nodePackages {
			r.nodePrograms[platform] = append(r.nodePrograms[platform], filepath.Join(dir, filepath.Base(name)))
		}
	}
	return nil
}

// identify sets the version and the date.
func (r *release) identify(ctx context.Context) error {
	out, err := output(ctx, nil, r.programs[ownPlatform], "version", "--output", "json")
	if err != nil {
		return err
	}
	var shown struct{ Version string }
	if err := json.Unmarshal(out, &shown); err != nil {
		return fmt.Errorf("pleiad version: %w", err)
	}
	fmt.Println("packing", shown.Version)
	r.version, _, _ = strings.Cut(strings.TrimPrefix(shown.Version, "v"), "+")
	if out = []byte(os.Getenv("SOURCE_DATE_EPOCH")); len(out) == 0 {
		if out, err = output(ctx, nil, "git", "log", "-1", "--format=%ct"); err != nil {
			return fmt.Errorf("%w; without Git, set SOURCE_DATE_EPOCH", err)
		}
	}
	seconds, err := strconv.ParseInt(string(bytes.TrimSpace(out)), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	r.date = time.Unix(seconds, 0).UTC()
	return nil
}

// completions has the customary file name for each shell.
var completions = map[string]string{"bash": "pleiad.bash", "zsh": "_pleiad", "fish": "pleiad.fish", "powershell": "pleiad.ps1"}

func (r *release) completion(shell string) string {
	return filepath.Join(r.out, "completions", completions[shell])
}

// document writes the completions and the man pages.
func (r *release) document(ctx context.Context) error {
	for shell := range completions {
		script, err := output(ctx, nil, r.programs[ownPlatform], "completion", shell)
		if err != nil {
			return err
		}
		if err := write(r.completion(shell), script); err != nil {
			return err
		}
	}
	env := []string{"SOURCE_DATE_EPOCH=" + strconv.FormatInt(r.date.Unix(), 10), "TZ=UTC"}
	_, err := output(ctx, env, r.programs[ownPlatform], "man", filepath.Join(r.out, "man"))
	return err
}
