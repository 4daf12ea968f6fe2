package nodeimage

import (
	"context"
	"debug/buildinfo"
	"debug/elf"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const pleiadProgram = "github.com/pleiad/pleiad/cmd/pleiad"

// packagedAgent is where packages and archives have the agent, seen from the program.
const packagedAgent = "../lib/pleiad/pleiad-agent"

// findPackage returns the directory in which the package of a program has the programs for nodes, or "".
func findPackage(ctx context.Context, program, version string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	agent := filepath.Join(filepath.Dir(program), packagedAgent)
	// Someone may have replaced the program, and left the agent of another release.
	if found, err := (command{name: agent, args: []string{"--version"}}).output(ctx); err != nil || found != version {
		return ""
	}
	return filepath.Dir(agent)
}

// findAgent chooses the agent of the package that has a program. Without one, it leaves the agent to be
// compiled, and without Go it takes the program itself.
func (b *builder) findAgent(ctx context.Context, program string) (err error) {
	if dir := findPackage(ctx, program, b.options.AgentVersion); dir != "" {
		b.agentFile = filepath.Join(dir, filepath.Base(packagedAgent))
		b.agentSum, err = fileSum(b.agentFile)
		return err
	}
	if isAtLeast(b.goVersion, oldestGo) {
		return nil
	}
	if err = b.useAgent(ctx, program); err != nil && !isAtLeast(b.goVersion, switchingGo) {
		return fmt.Errorf("%w; or %s", err, installGo)
	}
	return nil
}

// useAgent makes a pleiad program the nodes' agent, unless nodes could not run it.
func (b *builder) useAgent(ctx context.Context, name string) error {
	file, err := filepath.Abs(name)
	if err != nil {
		return err
	}
	if err := checkAgent(ctx, file, b.arch); err != nil {
		return fmt.Errorf("agent %s: %w", name, err)
	}
	b.agentFile = file
	b.agentSum, err = fileSum(file)
	return err
}

func checkAgent(ctx context.Context, file, arch string) error {
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return err
	}
	if info.Path != pleiadProgram {
		return fmt.Errorf("it is built from %s, want %s", info.Path, pleiadProgram)
	}
	for _, want := range []debug.BuildSetting{{Key: "GOOS", Value: "linux"}, {Key: "GOARCH", Value: arch}} {
		if !slices.Contains(info.Settings, want) {
			return fmt.Errorf("it is for another platform: build it with %s=%s", want.Key, want.Value)
		}
	}
	f, err := elf.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return fmt.Errorf("it is linked dynamically: build %s with CGO_ENABLED=0", pleiadProgram)
	}
	// The image's revision tells servers which plans its agent understands, so the two must agree.
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	revision, err := command{name: file, args: []string{"agent", "--revision"}}.output(ctx)
	if ctx.Err() != nil {
		return err
	}
	if err != nil || revision != strconv.Itoa(model.NodeRevision) {
		return fmt.Errorf("it is from a release that does not suit node images of revision %d: build the image with that program itself",
			model.NodeRevision)
	}
	return nil
}
