package nodeimage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// sourceStage is part of a source's cache key. Raise it when a change to this file or to the package
// source changes what is installed.
const sourceStage = 1

// The files of a source in the cache.
const (
	sourceDeb  = "package.deb"
	sourceTree = "tree"
	sourceInfo = "info.json"
)

// software is a source that is ready to install: a Debian package, or a tree of files.
type software struct {
	source.Info
	// Package is the name of the Debian package, or "" for a tree.
	Package string

	entry entry
}

// software verifies and unpacks a source, and records its version.
func (b folderBuilder) software(ctx context.Context, s kindrecipe.Source) (software, error) {
	k, err := key("source", sourceStage, s.SHA256, s.Install, b.arch)
	if err != nil {
		return software{}, err
	}
	step := b.report.start("source "+s.Name, "")
	e, cached := b.cache.find("source-"+s.Name, k)
	if !cached {
		e, err = b.cache.make("source-"+s.Name, k, func(dir string) (string, error) { return k, b.prepareSource(ctx, s, dir, step) })
	}
	step.end(e, cached, err)
	if err != nil {
		return software{}, err
	}
	sw := software{entry: e}
	if err := readJSON(e.path(sourceInfo), &sw); err != nil {
		return software{}, err
	}
	components := b.folder.components
	components[s.Name] = cmp.Or(sw.Version, s.Version, "sha256:"+s.SHA256)
	if sw.License != "" {
		components[s.Name+".license"] = sw.License
	}
	return sw, nil
}

func (b folderBuilder) prepareSource(ctx context.Context, s kindrecipe.Source, dir string, step *step) (err error) {
	work, err := b.cache.temp("file-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, removeTree(work)) }()

	if s.IsLock() {
		return b.prepareLock(ctx, s, dir, work, step)
	}

	file, err := fetcherOf(b.builder).source(ctx, s, work, step)
	if err != nil {
		return err
	}
	isDeb, err := source.IsDeb(file)
	if err != nil {
		return err
	}
	if isDeb {
		if err := b.prepareDeb(ctx, file, dir); err != nil {
			return s.Origin.Errorf("%w", err)
		}
		return nil
	}
	step.phase("unpacking")
	tree := filepath.Join(dir, sourceTree)
	if err := os.Mkdir(tree, 0o755); err != nil {
		return err
	}
	info, err := source.Unpack(ctx, file, s.Install, b.arch, tree)
	if err != nil {
		return s.Origin.At("install").Errorf("%w", err)
	}
	return writeJSON(filepath.Join(dir, sourceInfo), software{Info: info})
}

func (b folderBuilder) prepareLock(ctx context.Context, s kindrecipe.Source, dir, work string, step *step) error {
	tree := filepath.Join(dir, sourceTree)
	if err := os.Mkdir(tree, 0o755); err != nil {
		return err
	}

	info, err := fetcherOf(b.builder).installLock(ctx, s, tree, work, step)
	if err != nil {
		return err
	}

	return writeJSON(filepath.Join(dir, sourceInfo), software{Info: info})
}

func (b folderBuilder) prepareDeb(ctx context.Context, file, dir string) error {
	fields, err := command{name: "dpkg-deb", args: []string{"--show", "--showformat=${Package} ${Version} ${Architecture}", file}}.output(ctx)
	if err != nil {
		return err
	}
	var sw software
	var arch string
	if _, err := fmt.Sscan(fields, &sw.Package, &sw.Version, &arch); err != nil {
		return fmt.Errorf("the package has no name, version or architecture: %q", fields)
	}
	if arch != "all" && arch != b.arch {
		return fmt.Errorf("the package is for %s, and this machine needs %s", arch, b.arch)
	}
	if err := os.Link(file, filepath.Join(dir, sourceDeb)); err != nil {
		return err
	}
	return writeJSON(filepath.Join(dir, sourceInfo), sw)
}

func writeJSON(file string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}

func readJSON(file string, v any) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, v)
}
