package kindrecipe

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/input"
)

// The releases of Debian that an image can be based on.
const (
	Debian12 = "bookworm"
	Debian13 = "trixie"
)

// OtherSuite is what differs when a recipe is built on another release of Debian.
type OtherSuite struct {
	Suite   string `yaml:"suite" input:"keyword bookworm|trixie"`
	Version string `yaml:"version" input:"version"`
	// Packages replace all of the recipe's, unless they are nil.
	Packages []Package `yaml:"packages"`
}

// checkOtherSuites validates the list, and notes the origins of its packages.
func (r *Recipe) checkOtherSuites() error {
	var errs []error
	seen := []string{r.Suite}
	for i, other := range r.OtherSuites {
		at := r.Origin.item("otherSuites", i)
		if other.Suite == "" || slices.Contains(seen, other.Suite) {
			errs = append(errs, at.Errorf("name a suite that the recipe does not have yet, or remove the entry"))
		}
		seen = append(seen, other.Suite)
		if other.Version != "" {
			errs = append(errs, imageVersion.check(at.At("version"), other.Version))
		}
		if other.Packages != nil {
			errs = append(errs, r.checkPackages(at, other.Packages))
		}
	}
	return errors.Join(errs...)
}

// Versions returns the versions that the recipe builds without other software. The first is the default.
func (r *Recipe) Versions() []string {
	versions := []string{r.Version}
	for _, other := range r.OtherSuites {
		if other.Version != "" && !slices.Contains(versions, other.Version) {
			versions = append(versions, other.Version)
		}
	}
	return versions
}

// ChooseSuite bases the recipe on the given release of Debian. Without one, it takes the release
// that has the version. Both may be empty.
func (r *Recipe) ChooseSuite(suite, version string) error {
	suite, err := parseSuite(suite)
	if err != nil {
		return err
	}
	onlyOtherHasVersion := func(other OtherSuite) bool { return other.Version == version && version != "" && version != r.Version }
	if i := slices.IndexFunc(r.OtherSuites, onlyOtherHasVersion); i >= 0 && suite == "" {
		suite = r.OtherSuites[i].Suite
	}
	if suite == "" {
		return nil
	}
	if i := slices.IndexFunc(r.OtherSuites, func(other OtherSuite) bool { return other.Suite == suite }); i >= 0 {
		other := r.OtherSuites[i]
		r.Version = cmp.Or(other.Version, r.Version)
		if other.Packages != nil {
			r.Packages = other.Packages
		}
	}
	r.Suite, r.OtherSuites, r.SuiteImplied = suite, nil, false
	return nil
}

func parseSuite(flag string) (string, error) {
	if flag == "" {
		return "", nil
	}
	suite, err := input.Keyword(flag, Debian12, Debian13)
	if err != nil {
		return "", Origin{path: "--suite"}.Errorf("%w", err)
	}
	return suite, nil
}
