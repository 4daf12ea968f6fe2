package nodeimage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// nodeStage is part of a node's cache key. Raise it when a change to this file,
// or to the code that it calls, changes the root file system.
const nodeStage = 3

// node builds the node's root file system, with everything except the agent.
func (b *builder) node(ctx context.Context, base entry, components []entry) (_ entry, err error) {
	r := b.release.recipe
	files, err := recipeFiles(r.common, r.files)
	if err != nil {
		return entry{}, err
	}
	var parts []string
	for i, c := range b.release.components {
		parts = append(parts, c.id(), components[i].ID)
	}
	archives, err := archiveSums(r.Images)
	if err != nil {
		return entry{}, err
	}
	inputs := []any{"node", nodeStage, base.ID, parts, b.release.components, files, r.Units, r.Disabled, r.Directories,
		b.release.packages, r.Images, r.Layers, b.release.references(), r.addOns, archives}
	if len(b.release.pulls) > 0 {
		inputs = append(inputs, b.release.pulls)
	}
	finish := r.enableUnits
	if x := b.extension; x != nil {
		added, err := x.inputs()
		if err != nil {
			return entry{}, err
		}
		inputs, finish = append(inputs, added), x.install
	}
	k, err := key(inputs...)
	if err != nil {
		return entry{}, err
	}
	step := b.report.start("node", "root file system with container images")
	e, cached := b.cache.find("node-"+b.release.version, k)
	defer func() { step.end(e, cached, err) }()
	if cached {
		return e, nil
	}
	binaries := map[string]string{}
	for i, c := range b.release.components {
		for _, bin := range c.Binaries {
			// A link uses its target's path, so that a layer stores the program only once.
			binaries[bin.Name] = components[i].path(cmp.Or(bin.Link, bin.Name))
		}
	}
	e, err = b.cache.make("node-"+b.release.version, k, func(dir string) (string, error) {
		root := filepath.Join(dir, "rootfs")
		step.phase("copying the base system")
		if err := (command{name: "cp", args: []string{"-a", "--reflink=auto", base.path("rootfs"), root}}).run(ctx); err != nil {
			return "", err
		}
		step.phase("installing files and programs")
		if err := b.install(ctx, root, files, binaries); err != nil {
			return "", err
		}
		if err := finish(ctx, root); err != nil {
			return "", err
		}
		if len(r.Images) > 0 {
			if err := b.preload(ctx, base.path("rootfs"), root, binaries, step); err != nil {
				return "", err
			}
		}
		step.phase("linking duplicate files")
		return k, linkDuplicates(root)
	})
	return e, err
}

// recipeFiles returns the contents of the files that the folders add to a node,
// by path. No two folders may have the same file.
func recipeFiles(folders ...fs.FS) (map[string]string, error) {
	files := map[string]string{}
	for _, folder := range folders {
		own, err := readFiles(folder, "files")
		if err != nil {
			return nil, err
		}
		for name, content := range own {
			at := strings.TrimPrefix(name, "files/")
			if _, twice := files[at]; twice {
				return nil, fmt.Errorf("%s exists in two folders", name)
			}
			files[at] = content
		}
	}
	return files, nil
}

// readFiles returns the contents of the files under dir, by their paths in folder.
func readFiles(folder fs.FS, dir string) (map[string]string, error) {
	files := map[string]string{}
	return files, fs.WalkDir(folder, dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := userfile.ReadIn(folder, name, userfile.Large)
		files[name] = string(data)
		return err
	})
}

// install copies files and binaries to the root file system.
func (b *builder) install(ctx context.Context, root string, files, binaries map[string]string) error {
	for name, version := range b.release.packages {
		have, err := command{name: "chroot", args: []string{root, "dpkg-query", "-W", "-f", "${Version}", name}}.output(ctx)
		if err != nil {
			return err
		}
		if upstreamVersion(have) != version {
			return fmt.Errorf("package %s has version %s in Debian, but the recipe wants %s: update the recipe", name, have, version)
		}
	}
	for _, dir := range b.release.recipe.Directories {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			return err
		}
	}
	// Files refer to images by name, as in @IMAGE_PAUSE@.
	var pairs []string
	for name, ref := range b.release.references() {
		pairs = append(pairs, "@IMAGE_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))+"@", ref)
	}
	references := strings.NewReplacer(pairs...)
	for name, content := range files {
		content = references.Replace(content)
		if strings.Contains(content, "@IMAGE_") {
			return fmt.Errorf("%s refers to an image that is not in the release", name)
		}
		if err := writeAt(root, name, []byte(content), modeOf(content)); err != nil {
			return err
		}
	}
	for _, c := range b.release.components {
		for _, bin := range c.Binaries {
			if bin.Node == "" {
				continue
			}
			data, err := os.ReadFile(binaries[bin.Name])
			if err != nil {
				return err
			}
			if err := writeAt(root, bin.Node, data, 0o755); err != nil {
				return err
			}
		}
	}
	for _, a := range b.release.recipe.addOns {
		if err := a.install(ctx, root, b.release.modules); err != nil {
			return err
		}
	}
	return nil
}

// enableUnits sets what starts at boot.
func (r *recipe) enableUnits(ctx context.Context, root string) error {
	systemctl := func(do string, units []string) error {
		return command{name: "chroot", args: append([]string{root, "systemctl", "--quiet", do}, units...)}.run(ctx)
	}
	return errors.Join(systemctl("disable", r.Disabled), systemctl("enable", r.Units))
}

// upstreamVersion returns the upstream version of a Debian package: without the epoch, the Debian
// revision and suffixes such as +dfsg1 and ~ds1 (see deb-version(7)).
func upstreamVersion(version string) string {
	version = version[strings.Index(version, ":")+1:]
	if i := strings.IndexAny(version, "+~-"); i >= 0 {
		return version[:i]
	}
	return version
}

// modeOf returns the mode of an embedded file, which has none: scripts and programs are executable.
func modeOf(content string) fs.FileMode {
	if strings.HasPrefix(content, "#!") || strings.HasPrefix(content, "\x7fELF") {
		return 0o755
	}
	return 0o644
}

// writeFiles writes files under root, by path.
func writeFiles(root string, files map[string]string) error {
	for name, content := range files {
		if err := writeAt(root, name, []byte(content), modeOf(content)); err != nil {
			return err
		}
	}
	return nil
}

// writeAt writes a file under root with exactly the given mode. It follows no link out of root: an
// absolute link in an image would lead to this machine's files.
func writeAt(root, name string, data []byte, mode fs.FileMode) error {
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	dir, err := os.OpenRoot(root)
	if err != nil {
		return err
	}
	defer dir.Close()
	return source.WriteFile(dir, name, bytes.NewReader(data), mode)
}
