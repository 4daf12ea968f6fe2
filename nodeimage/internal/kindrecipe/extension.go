package kindrecipe

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// Extension is an operator's recipe for an image whose own software Pleiad defines.
type Extension struct {
	// Recipe has what the operator adds. Its version may be empty.
	*Recipe
	// Overrides are the sources that have the name of one of the image's components. Each has a
	// version, a file or an address, or both.
	Overrides []Source
}

// Base describes the image that an Extension extends.
type Base struct {
	// Suite is the default.
	Suite      string
	Components []string
}

// LoadExtension reads the recipe in a file or a folder, and applies the flags to it. Without a
// path, there are only the flags.
func LoadExtension(path string, base Base, c Changes) (Extension, error) {
	r := &Recipe{Origin: Origin{path: "the recipe"}}
	if path != "" {
		if err := r.readExtension(path, base); err != nil {
			return Extension{}, err
		}
	}
	suite, err := parseSuite(c.Suite)
	if err != nil {
		return Extension{}, err
	}
	r.Version, r.Suite = cmp.Or(c.Version, r.Version), cmp.Or(suite, r.Suite, base.Suite)
	for _, name := range base.Components {
		if !slices.ContainsFunc(r.Sources, func(s Source) bool { return s.Name == name }) {
			r.Sources = append(r.Sources, Source{Name: name, Optional: true}) // for --source
		}
	}
	if err := r.applyFlags(c); err != nil {
		return Extension{}, err
	}
	x := Extension{Recipe: r}
	r.Sources = slices.DeleteFunc(r.Sources, func(s Source) bool {
		overrides := slices.Contains(base.Components, s.Name)
		if overrides && (s.Supplied() || s.Version != "") {
			x.Overrides = append(x.Overrides, s)
		}
		return overrides
	})
	errs := []error{r.requireSources()}
	for _, p := range r.Packages {
		if name := cmp.Or(p.Component, p.Name); slices.Contains(base.Components, name) {
			errs = append(errs, p.Origin.Errorf("the image has its own %s; give its version or its file under sources instead", name))
		}
	}
	return x, errors.Join(errs...)
}

// Adds reports whether the extension has more than versions and overrides.
func (x Extension) Adds() bool {
	return len(x.Repositories)+len(x.Packages)+len(x.Sources)+len(x.Users)+len(x.Directories)+len(x.Units)+len(x.Files) > 0 || x.Script != ""
}

func (r *Recipe) readExtension(path string, base Base) error {
	folder, name, err := findExtension(path)
	if err != nil {
		return err
	}
	data, err := userfile.ReadIn(folder, name, userfile.Medium)
	if err != nil {
		return err
	}
	r.Origin = Origin{}
	if r.Origin.file, err = yamlfile.Decode(name, data, r); err != nil {
		return err
	}
	var errs []error
	if r.Version != "" {
		errs = append(errs, imageVersion.check(r.Origin.At("version"), r.Version))
	}
	if r.VersionFrom != "" {
		errs = append(errs, r.Origin.At("versionFrom").Errorf("this image takes its version from no package; use version"))
	}
	if len(r.OtherSuites) > 0 {
		errs = append(errs, r.Origin.At("otherSuites").Errorf("only the folder of a kind has this key; write a recipe for each suite"))
	}
	for i := range r.Sources {
		errs = append(errs, r.Sources[i].checkOverride(r.Origin.item("sources", i), base.Components))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if err := r.loadParts(folder); err != nil {
		return err
	}
	return r.readFiles(folder)
}

// findExtension returns the folder of a recipe, and the recipe's name in it.
func findExtension(path string) (folder fs.FS, name string, err error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, "", fmt.Errorf("--recipe: %s does not exist; name a %s, or its folder", path, FileName)
	case err != nil:
		return nil, "", err
	case !info.IsDir():
		folder, name = locate(path)
		return folder, name, nil
	}
	folder = os.DirFS(path)
	if name, err = folderfile.Find(folder, FileName); errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("--recipe: the folder %s has no %s; add one, or name the file", path, FileName)
	}
	return folder, name, err
}

// checkOverride validates a source that names a component, or that looks like it.
func (s *Source) checkOverride(at Origin, components []string) error {
	if !slices.Contains(components, s.Name) {
		if onlyVersion := s.Version != "" && !s.Supplied() && len(s.Install) == 0; onlyVersion {
			_, err := input.Keyword(s.Name, components...)
			return at.At("name").Errorf("a source with only a version must name a component: %w", cmp.Or(err, errors.New("write its name in lower case, with dashes")))
		}
		return nil
	}
	s.Optional = true // it needs no file
	switch {
	case s.IsLock():
		return at.Errorf("the image has its own %s; give the lock another name", s.Name)
	case len(s.Install) > 0:
		return at.At("install").Errorf("the programs of %s have their own places; remove the key", s.Name)
	case !s.Supplied() && s.SHA256 != "":
		return at.At("sha256").Errorf("a checksum belongs to a file or a url; add one, or remove the checksum")
	case !s.Supplied() && s.Version == "":
		return at.Errorf("the source changes nothing; add a version, a file or a url")
	case s.Version == "":
		return nil
	}
	s.Version = input.Version(s.Version)
	return imageVersion.check(at.At("version"), s.Version)
}
