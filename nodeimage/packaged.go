package nodeimage

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A release of Pleiad has our own programs for nodes, and the manifests that add-ons take from Go
// modules. With them, a build from upstream needs no Go.

// usePackage takes those from the directory in which the release's package has them.
func (rel *release) usePackage(dir string) {
	rel.packageDir = dir
	absent := func(bin binary) bool { return !rel.packageHas(bin.Name) }
	for i, c := range rel.components {
		if c.origin == compiled && c.Requires == "" && !slices.ContainsFunc(c.Binaries, absent) {
			rel.components[i].origin = packaged
		}
	}
}

func (rel *release) packageHas(name string) bool {
	_, err := os.Stat(filepath.Join(rel.packageDir, name))
	return rel.packageDir != "" && err == nil
}

func (rel *release) packagedComponent(_ context.Context, c component) (entry, error) {
	e, sums := entry{dir: rel.packageDir}, map[string]string{}
	var err error
	for _, name := range c.binaryNames() {
		if sums[name], err = fileSum(e.path(name)); err != nil {
			return entry{}, err
		}
	}
	e.ID, err = key(sums)
	return e, err
}

// packagedPath is where a package has the files that add-ons take from a module.
func (m pinnedModule) packagedPath() string { return filepath.Join("modules", m.Module+"@"+m.Version) }

// isPackaged reports whether the package has the manifests of an import. An operator's add-on may want
// other files of the same module.
func (rel *release) isPackaged(imp manifestImport) bool {
	if !rel.packageHas(imp.packagedPath()) {
		return false
	}
	names, _ := fs.Glob(os.DirFS(filepath.Join(rel.packageDir, imp.packagedPath())), imp.Files) // an invalid pattern matches nothing
	return len(names) > 0
}

// moduleSource returns the verified files of the Go module of an import.
type moduleSource func(context.Context, manifestImport) (fs.FS, error)

func modulesFromGo(ctx context.Context, imp manifestImport) (fs.FS, error) { return imp.download(ctx) }

func (rel *release) modules(ctx context.Context, imp manifestImport) (fs.FS, error) {
	if rel.isPackaged(imp) {
		return os.DirFS(filepath.Join(rel.packageDir, imp.packagedPath())), nil
	}
	return modulesFromGo(ctx, imp)
}
