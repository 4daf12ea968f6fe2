package nodeimage

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// goBuild runs the go command in a component's module and reports its progress.
type goBuild struct {
	dir   string
	env   []string
	flags []string
	step  *step

	downloaded int // modules
	// Packages that are missing from the build cache, by import path.
	libraries, programs map[string]bool
	compiled            int // number of libraries that were compiled
}

func newGoBuild(c component, dir, arch string, step *step) (*goBuild, error) {
	link := []string{"-s", "-w"}
	for _, f := range c.LDFlags {
		f, err := c.expand(f)
		if err != nil {
			return nil, err
		}
		link = append(link, f)
	}
	cgo := "0"
	if c.CGO {
		cgo = "1"
	}
	mod := "readonly"
	if c.pinned != "" {
		mod = "mod" // its go.mod does not list the dependencies yet
	}
	return &goBuild{
		dir: dir, step: step,
		// Less frequent garbage collection saves a quarter of the compiler's CPU time,
		// for 200 MB of memory in the largest packages.
		env: []string{"GOGC=400", "CGO_ENABLED=" + cgo, "GOFLAGS=", "GOWORK=off", "GOOS=linux", "GOARCH=" + arch, "GOAMD64=v1", "GOEXPERIMENT="},
		flags: []string{
			"-trimpath", "-buildvcs=false", "-mod=" + mod, "-tags=" + strings.Join(c.Tags, ","), "-ldflags=" + join(link),
			"-gcflags=all=-dwarf=false", // the linker would discard the debug information
		},
	}, nil
}

// run compiles the binaries and writes them to the directory out.
func (g *goBuild) run(ctx context.Context, binaries []binary, out string) error {
	var all []string
	for _, bin := range binaries {
		if bin.Link == "" {
			all = append(all, bin.Package)
		}
	}
	if err := retryDownload(ctx, func() error { return g.findStale(ctx, all) }); err != nil {
		return err
	}
	// Binaries whose names match their packages are built by one command, which links them in
	// parallel.
	var together []string
	for _, bin := range binaries {
		switch {
		case bin.Link != "":
		case path.Base(bin.Package) == bin.Name:
			together = append(together, bin.Package)
		default:
			if err := g.build(ctx, filepath.Join(out, bin.Name), bin.Package); err != nil {
				return err
			}
		}
	}
	if len(together) == 0 {
		return nil
	}
	return g.build(ctx, out+string(filepath.Separator), together...)
}

// networkFailure matches the go command's errors that may not happen again.
var networkFailure = regexp.MustCompile(`timeout|connection reset|unexpected EOF|: 50[234] `)

// retryDownload repeats a download that the network has interrupted, which the go command does not do itself.
// Modules that have arrived stay in its cache.
func retryDownload(ctx context.Context, download func() error) error {
	const attempts = 4
	for attempt := 1; ; attempt++ {
		err := download()
		if err == nil || attempt == attempts || !networkFailure.MatchString(err.Error()) {
			return err
		}
		if !retry.Pause(ctx, retry.Delay(attempt, time.Second, 10*time.Second)) {
			return err
		}
	}
}

// findStale downloads the modules and lists the packages that "go build" will have to
// compile.
func (g *goBuild) findStale(ctx context.Context, packages []string) error {
	g.step.phase("looking for packages to compile")
	var list bytes.Buffer
	args := append([]string{"list", "-deps", "-f", "{{if .Stale}}{{.Name}} {{.ImportPath}}{{end}}"}, g.flags...)
	err := command{
		name: "go", args: append(args, packages...), dir: g.dir, env: g.env, stdout: &list, line: g.download,
	}.run(ctx)
	g.libraries, g.programs = map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(list.String()) {
		if name, path, _ := strings.Cut(strings.TrimSpace(line), " "); name == "main" {
			g.programs[path] = true
		} else {
			g.libraries[path] = true
		}
	}
	return err
}

func (g *goBuild) build(ctx context.Context, output string, packages ...string) error {
	g.report()
	args := append([]string{"build", "-v", "-o", output}, g.flags...)
	return command{
		name: "go", args: append(args, packages...), dir: g.dir, env: g.env,
		line: func(line string) {
			if strings.HasPrefix(line, "go: ") {
				g.download(line)
				return
			}
			// "go build -v" prints the import path of each package that it compiles.
			if g.libraries[line] {
				g.compiled++
			}
			delete(g.programs, line)
			g.report()
		},
	}.run(ctx)
}

// download reports a line that the go command prints about modules.
func (g *goBuild) download(line string) {
	if module, ok := strings.CutPrefix(line, "go: downloading "); ok {
		g.downloaded++
		line = fmt.Sprintf("downloaded %d modules, now %s", g.downloaded, module)
	}
	g.step.progress(line)
}

// report reports the number of compiled packages. The number can stay below the total,
// because another component may compile the same packages at the same time. Programs
// are compiled last, so when none is left, only linking remains.
func (g *goBuild) report() {
	if len(g.programs) == 0 || len(g.libraries) == 0 {
		g.step.phase("linking")
		return
	}
	g.step.progress(fmt.Sprintf("compiled %d of %d packages", g.compiled, len(g.libraries)))
}
