package nodeimage

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// componentStage is part of a component's cache key. Raise it when a change to
// this file or to gobuild.go changes the binaries.
const componentStage = 1

// ownModule is the module of components that are compiled from pleiad.NodeSource.
const ownModule = "pleiad"

// components returns the binaries of the release's components, in their order, and provides the agent.
func (b *builder) components(ctx context.Context) ([]entry, error) {
	entries := make([]entry, len(b.release.components))
	group, ctx := errgroup.WithContext(ctx)
	// each runs get for the components of some origins, a few at a time.
	each := func(limit int, get func(context.Context, component) (entry, error), origins ...origin) error {
		some, ctx := errgroup.WithContext(ctx)
		some.SetLimit(limit)
		for i, c := range b.release.components {
			if !slices.Contains(origins, c.origin) || len(c.Binaries) == 0 {
				continue
			}
			some.Go(func() (err error) {
				if err := context.Cause(ctx); err != nil {
					return err // do not report components that never started
				}
				entries[i], err = get(ctx, c)
				return err
			})
		}
		return some.Wait()
	}
	group.Go(func() error { return b.compileAgent(ctx) })
	group.Go(func() error { return each(compilers, b.compileComponent, compiled) })
	group.Go(func() error { return each(downloaders, fetcherOf(b).component, downloaded, supplied) })
	group.Go(func() error { return each(1, b.release.packagedComponent, packaged) })
	return entries, group.Wait()
}

// compileComponent compiles one component. The result holds its binaries by name.
func (b *builder) compileComponent(ctx context.Context, c component) (_ entry, err error) {
	files, err := moduleFiles(c.folder, c.Module)
	if err != nil {
		return entry{}, err
	}
	k, err := key("component", componentStage, c, files, b.toolchain.choose(ctx).version, b.arch)
	if err != nil {
		return entry{}, err
	}
	stage := "component-" + c.id()
	step := b.report.start("component "+c.Name, c.Version)
	e, cached := b.cache.find(stage, k)
	defer func() { step.end(e, cached, err) }()
	if cached {
		return e, nil
	}
	e, err = b.cache.make(stage, k, func(dir string) (string, error) { return b.compile(ctx, c, files, dir, step) })
	return e, err
}

// moduleFiles returns the files of a component's module, by the names that they
// need for the build. In the recipe, go.mod and Go files that import other
// modules have different names, because Go does not embed nested modules.
//
// The modules of several versions ("kubernetes-v1.36") share the Go files in the
// folder without a version ("kubernetes").
func moduleFiles(recipe fs.FS, module string) (map[string]string, error) {
	if module == ownModule {
		files, err := readFiles(pleiad.NodeSource, ".")
		maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "_test.go") })
		return files, err
	}
	dir := path.Join("modules", module)
	names, err := fs.Glob(recipe, dir+"/*")
	if err != nil {
		return nil, err
	}
	if program, _, ok := strings.Cut(module, "-v"); ok {
		shared, err := fs.Glob(recipe, path.Join("modules", program, "*.go.in"))
		if err != nil {
			return nil, err
		}
		names = append(names, shared...)
	}
	files := map[string]string{}
	for _, name := range names {
		data, err := userfile.ReadIn(recipe, name, userfile.Large)
		if err != nil {
			return nil, err
		}
		switch name = path.Base(name); {
		case strings.HasSuffix(name, "_test.go"):
		case name == "module.mod":
			files["go.mod"] = string(data)
		case name == "module.sum":
			files["go.sum"] = string(data)
		case strings.HasSuffix(name, ".go"), strings.HasSuffix(name, ".go.in"), strings.HasSuffix(name, ".patch"), name == patchedSum:
			files[strings.TrimSuffix(name, ".in")] = string(data)
		}
	}
	return files, nil
}

// compile writes the component's binaries to dir and returns a hash of them.
func (b *builder) compile(ctx context.Context, c component, files map[string]string, dir string, step *step) (string, error) {
	src, err := b.cache.temp("module-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(src)
	if err := writeModule(ctx, src, files); err != nil {
		return "", err
	}
	if c.pinned != "" {
		step.phase("looking for the version")
		if c.Date, err = c.repin(ctx, src); err != nil {
			return "", err
		}
	}
	g, err := newGoBuild(c, src, b.arch, step)
	if err != nil {
		return "", err
	}
	g.env = append(g.env, "GOTOOLCHAIN="+b.toolchain.choose(ctx).setting)
	if err := g.run(ctx, c.Binaries, dir); err != nil {
		return "", err
	}
	sums := map[string]string{}
	for _, bin := range c.Binaries {
		if bin.Link != "" {
			if err := os.Link(filepath.Join(dir, bin.Link), filepath.Join(dir, bin.Name)); err != nil {
				return "", err
			}
		}
		if sums[bin.Name], err = fileSum(filepath.Join(dir, bin.Name)); err != nil {
			return "", err
		}
	}
	return key(sums)
}

// fileSum returns the SHA-256 of a file's content.
func fileSum(name string) (string, error) {
	return sumIn(os.DirFS(filepath.Dir(name)), filepath.Base(name))
}

func sumIn(folder fs.FS, name string) (string, error) {
	f, err := folder.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
