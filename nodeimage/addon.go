package nodeimage

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/installer"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

const (
	// addOnsPath is where a node keeps the manifests of add-ons.
	addOnsPath = "usr/share/pleiad/addons"
	// addOnTag is the tag of add-ons' images. It is the same in all releases, because a cluster
	// has nodes of two releases during an upgrade.
	addOnTag = "node"
	// importedPrefix sorts imported manifests, which define resource types, before their users.
	importedPrefix = "00-"
	// noAddOns, in place of a directory, leaves out the built-in add-ons.
	noAddOns = "none"
)

// addOnRecipe is the content of an add-on's images.yaml.
type addOnRecipe struct {
	Components []component      `json:"components"`
	Images     []imageRecipe    `json:"images"`
	Layers     []layerRecipe    `json:"layers"`
	Manifests  []manifestImport `json:"manifests"`
}

// manifestImport selects manifests in a Go module.
type manifestImport struct {
	pinnedModule
	Files string `json:"files"` // a pattern for fs.Glob
}

// addOn is what an add-on puts into an image, apart from its container images.
type addOn struct {
	Description model.AddOn
	Manifests   map[string]string // content by path in the add-on's folder
	Imports     []manifestImport
}

// includeAddOns adds the recipe's own add-ons, and those in the directories, to all releases.
func (r *recipe) includeAddOns(dirs []string) error {
	builtIn, err := fs.Glob(r.files, "addons/*/addon.yaml")
	if err != nil {
		return err
	}

	if i := slices.Index(dirs, noAddOns); i >= 0 {
		builtIn = nil
		dirs = slices.Concat(dirs[:i], dirs[i+1:])
	}

	for _, name := range builtIn {
		dir := path.Dir(name)
		folder, err := fs.Sub(r.files, dir)
		if err == nil {
			err = r.includeAddOn(path.Base(dir), folder)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	for _, dir := range dirs {
		abs, err := filepath.Abs(dir)
		if err == nil {
			err = r.includeAddOn(filepath.Base(abs), os.DirFS(abs))
		}
		if err == nil {
			err = r.addOns[len(r.addOns)-1].check(os.DirFS(abs))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	return addon.Validate(r.describeAddOns())
}

func (r *recipe) includeAddOn(name string, folder fs.FS) error {
	_, data, err := folderfile.Read(folder, "addon.yaml")
	if err != nil {
		return err
	}
	description, err := addon.Parse(name, data)
	if err != nil {
		return err
	}
	manifests, err := installer.ReadManifests(folder)
	if err != nil {
		return err
	}
	own, err := readAddOnRecipe(folder)
	if err != nil {
		return err
	}
	if err := r.merge(own, folder); err != nil {
		return fmt.Errorf("images.yaml: %w", err)
	}
	r.addOns = append(r.addOns, addOn{description, manifests, own.Manifests})
	return nil
}

// merge adds an add-on's components, layers and images to all releases.
func (r *recipe) merge(own addOnRecipe, folder fs.FS) error {
	r.Layers = append(r.Layers, own.Layers...)
	for _, c := range own.Components {
		c.folder = folder
		r.Components = append(r.Components, c)
		for i := range r.Releases {
			r.Releases[i].Components = append(r.Releases[i].Components, c.id())
		}
	}
	for _, img := range own.Images {
		img.folder = folder
		r.Images = append(r.Images, img)
		for _, rel := range r.Releases {
			if rel.Tags[img.Name] != "" {
				return fmt.Errorf("image %s already exists: choose another name", img.Name)
			}
			rel.Tags[img.Name] = addOnTag
		}
	}
	return r.check()
}

func (r *recipe) describeAddOns() []model.AddOn {
	var all []model.AddOn
	for _, a := range r.addOns {
		all = append(all, a.Description)
	}
	return all
}

// install writes the add-on's manifests to the node at root.
func (a addOn) install(ctx context.Context, root string, modules moduleSource) error {
	dir := filepath.Join(root, addOnsPath, a.Description.Name)
	for _, imp := range a.Imports {
		if err := imp.copyTo(ctx, filepath.Join(dir, "manifests"), modules); err != nil {
			return fmt.Errorf("add-on %s: %w", a.Description.Name, err)
		}
	}
	return writeFiles(dir, a.Manifests)
}

func (imp manifestImport) copyTo(ctx context.Context, dir string, modules moduleSource) error {
	module, err := modules(ctx, imp)
	if err != nil {
		return err
	}
	names, err := fs.Glob(module, imp.Files)
	if err != nil || len(names) == 0 {
		return fmt.Errorf("no file in %s matches %q", imp.Module, imp.Files)
	}
	for _, name := range names {
		data, err := fs.ReadFile(module, name)
		if err != nil {
			return err
		}
		if err := writeAt(dir, importedPrefix+path.Base(name), data, 0o644); err != nil {
			return err
		}
	}
	return nil
}
