package kindrecipe

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Changes are the operator's flags, as they were written.
type Changes struct {
	Version, Suite                  string
	Sources, Repositories, Packages []string
}

// Software reports whether the changes replace or add software.
func (c Changes) Software() bool { return len(c.Sources)+len(c.Repositories)+len(c.Packages) > 0 }

// Apply changes the recipe for a build. Afterwards, each of its sources has a file or an address,
// and a checksum.
func (r *Recipe) Apply(c Changes) error {
	if err := r.ChooseSuite(c.Suite, c.Version); err != nil {
		return err
	}
	var errs []error
	if c.Version != "" && c.Software() {
		errs = append(errs, r.SetVersion(c.Version))
	} else if c.Version != "" && c.Version != r.Version {
		errs = append(errs, Origin{path: "--version"}.Errorf("unknown version %q, available: %s; name the software of another with --source or --package",
			c.Version, strings.Join(r.Versions(), ", ")))
	}
	if err := errors.Join(append(errs, r.applyFlags(c))...); err != nil {
		return err
	}
	return r.requireSources()
}

func (r *Recipe) applyFlags(c Changes) error {
	var errs []error
	for _, text := range c.Repositories {
		errs = append(errs, r.addRepository(text))
	}
	for _, text := range c.Packages {
		errs = append(errs, r.addPackage(parsePackage(text), Origin{path: "--package"}))
	}
	for _, text := range c.Sources {
		errs = append(errs, r.replaceSource(text))
	}
	return errors.Join(errs...)
}

// requireSources drops the optional sources that nobody has supplied, and refuses the others.
func (r *Recipe) requireSources() error {
	var errs []error
	r.Sources = slices.DeleteFunc(r.Sources, func(s Source) bool { return s.Optional && !s.Supplied() })
	for _, s := range r.Sources {
		if !s.Supplied() {
			errs = append(errs, s.Origin.Errorf("pass --source %s=FILE, URL#sha256=HEX or apt:PACKAGE: %s", s.Name, strings.TrimSpace(s.Hint)))
		}
	}
	return errors.Join(errs...)
}

// SetVersion changes the version of the image.
func (r *Recipe) SetVersion(version string) error {
	r.Version = version
	return imageVersion.check(Origin{path: "--version"}, version)
}

// addPackage adds a package, or replaces the recipe's of the same name.
func (r *Recipe) addPackage(p Package, at Origin) error {
	p.Origin = at
	r.Packages = append(slices.DeleteFunc(r.Packages, func(other Package) bool { return other.Name == p.Name }), p)
	return p.check()
}

// addRepository reads "URL SUITE [COMPONENT...] key=FILE".
func (r *Recipe) addRepository(text string) error {
	repo := Repository{Origin: Origin{path: "--repository"}}
	line, key, _ := strings.Cut(text, " key=")
	words := strings.Fields(line)
	if len(words) < 2 {
		return repo.Origin.Errorf("want 'URL SUITE [COMPONENT...] key=FILE', such as 'https://apt.example.com/debian stable main key=example.asc'")
	}
	repo.URL, repo.Suite, repo.Components = words[0], words[1], words[2:]
	var folder fs.FS
	if key != "" {
		folder, repo.Key = locate(key)
	}
	err := repo.load(folder)
	r.Repositories = append(r.Repositories, repo)
	return err
}

// replaceSource reads "NAME=FILE[#sha256=HEX]", "NAME=URL#sha256=HEX" or "NAME=apt:PACKAGE".
func (r *Recipe) replaceSource(text string) (err error) {
	name, value, _ := strings.Cut(text, "=")
	if value == "" || !shortName.pattern.MatchString(name) {
		return Origin{path: "--source"}.Errorf("want NAME=FILE, NAME=URL#sha256=HEX or NAME=apt:PACKAGE")
	}
	at := Origin{path: "--source " + name}
	i := slices.IndexFunc(r.Sources, func(s Source) bool { return s.Name == name })
	if i < 0 {
		return at.Errorf("the recipe has no such source, available: %s", r.sourceNames())
	}
	if text, ok := strings.CutPrefix(value, "apt:"); ok {
		r.Sources = slices.Delete(r.Sources, i, i+1)
		p := parsePackage(text)
		p.Component = name
		return r.addPackage(p, at)
	}
	if r.Sources[i].IsLock() {
		return r.Sources[i].replaceLock(value, at)
	}
	place, sum, _ := strings.Cut(value, "#sha256=")
	r.Sources[i] = Source{Name: name, SHA256: strings.ToLower(sum), Install: r.Sources[i].Install, Origin: at}
	s := &r.Sources[i]
	if isURL(place) {
		s.URL = place
	} else {
		s.Folder, s.File = locate(place)
	}
	switch {
	case sum != "":
		return s.checkContent()
	case s.URL != "":
		return at.Errorf("an address needs its checksum; append #sha256=HEX")
	}
	s.SHA256, err = s.sum()
	return err
}

func (r *Recipe) sourceNames() string {
	var names []string
	for _, s := range r.Sources {
		names = append(names, s.Name)
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

// locate returns the directory of a file on this machine, and the file's name in it.
func locate(file string) (fs.FS, string) { return os.DirFS(filepath.Dir(file)), filepath.Base(file) }
