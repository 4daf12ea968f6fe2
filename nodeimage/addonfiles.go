package nodeimage

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/node/installer"
)

func init() { yamlfile.Register[addOnRecipe]("images.yaml") }

// readAddOnRecipe reads an add-on's images.yaml, which is optional.
func readAddOnRecipe(folder fs.FS) (own addOnRecipe, err error) {
	name, data, err := folderfile.Read(folder, "images.yaml")
	if errors.Is(err, fs.ErrNotExist) {
		return own, nil
	}
	if err != nil {
		return own, err
	}
	if _, err = yamlfile.Decode(name, data, &own); errors.Is(err, yamlfile.ErrEmpty) {
		return own, nil
	}
	return own, err
}

// check finds the mistakes in an operator's add-on that would otherwise show only in a cluster.
func (a addOn) check(folder fs.FS) error {
	errs, total := []error{a.checkStrayFiles(folder)}, 0
	for _, name := range slices.Sorted(maps.Keys(a.Manifests)) {
		objects, err := installer.CheckManifest(&a.Description, name, a.Manifests[name])
		errs, total = append(errs, err), total+objects
	}
	err := errors.Join(errs...)
	// With other values, a template may have objects.
	if err == nil && total == 0 && len(a.Imports) == 0 && len(a.Description.Values) == 0 {
		return errors.New("manifests/ has no Kubernetes object")
	}
	return err
}

// checkStrayFiles refuses a manifest outside manifests/, and a misspelled images.yaml.
func (a addOn) checkStrayFiles(folder fs.FS) error {
	entries, err := fs.ReadDir(folder, ".")
	if err != nil {
		return err
	}
	for _, e := range entries {
		name, stem := e.Name(), folderfile.Stem(e.Name())
		if !folderfile.IsYAML(name) || folderfile.IsLeftover(name) || stem == "addon" || stem == "images" {
			continue
		}
		if _, similar := input.Closest(stem, []string{"images"}); similar {
			return fmt.Errorf("%s would be ignored; rename it to images.yaml", name)
		}
		// Other files, such as the values of a Helm chart, are the author's own.
		data, _ := userfile.ReadIn(folder, name, userfile.Large)
		text, _ := input.Text(data)
		if objects, _ := installer.CheckManifest(&a.Description, name, text); objects > 0 {
			return fmt.Errorf("%s would be ignored; move it to manifests/", name)
		}
	}
	return nil
}
