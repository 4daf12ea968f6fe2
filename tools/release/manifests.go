package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"go.yaml.in/yaml/v3"
)

// manifestImport is an entry of "manifests" in the images.yaml of an add-on.
type manifestImport struct{ Module, Version, Sum, Files string }

// addOnManifests returns the manifests that the built-in add-ons take from Go modules. A release has
// them, so that "image build --from upstream" needs no Go.
func addOnManifests(ctx context.Context) (all []file, err error) {
	recipes, err := filepath.Glob("nodeimage/kubernetes/addons/*/images.yaml")
	if err != nil {
		return nil, err
	}
	for _, name := range recipes {
		content, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		var recipe struct{ Manifests []manifestImport }
		if err := yaml.Unmarshal(content, &recipe); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		for _, m := range recipe.Manifests {
			files, err := m.files(ctx)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			all = append(all, files...)
		}
	}
	return all, nil
}

// files returns the manifests with their module's license.
func (m manifestImport) files(ctx context.Context) (files []file, err error) {
	id := m.Module + "@" + m.Version
	out, err := output(ctx, []string{"GOFLAGS=", "GOWORK=off"}, "go", "-C", "/", "mod", "download", "-json", id)
	if err != nil {
		return nil, err
	}
	var module struct{ Dir, Sum string }
	if err := json.Unmarshal(out, &module); err != nil {
		return nil, err
	}
	if module.Sum != m.Sum {
		return nil, fmt.Errorf("%s has the checksum %s, want %s", id, module.Sum, m.Sum)
	}
	names, err := fs.Glob(os.DirFS(module.Dir), m.Files)
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("no file in %s matches %q", id, m.Files)
	}
	for _, name := range append(names, "LICENSE") {
		files = append(files, file{source: filepath.Join(module.Dir, name), name: path.Join("lib/pleiad/modules", id, name)})
	}
	return files, nil
}
