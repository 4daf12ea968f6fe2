package nodeimage

import "slices"

// Versions returns the versions that a kind's recipe pins. The first is the default. Kubernetes
// can also be built in others.
func Versions(kind string) ([]string, error) {
	r, _, err := findRecipe(kind)
	if err != nil {
		return nil, err
	}
	return r.versions(), nil
}

// DefaultOutput returns the name of the archive that Build writes if Options.Output is empty.
func DefaultOutput(kind, version string) string { return defaultOutput(Options{Kind: kind}, version) }

// Packages returns the Debian packages that a build for LXD needs, in alphabetical order. It
// also needs Go.
func Packages() []string {
	var names []string
	for _, t := range neededTools(true, []string{LXD}) {
		names = append(names, t.debian)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
