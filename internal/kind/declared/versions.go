package declared

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/model"
)

// versionsSpec has the most significant part of the version that a change in each direction may alter.
type versionsSpec struct {
	Upgrade   string `yaml:"upgrade" input:"keyword patch|minor|major"`
	Downgrade string `yaml:"downgrade" input:"keyword patch|minor|major"`
	// Programs is the component with which an image runs data that it has yet to convert. * stands for the major version.
	Programs string `yaml:"programs" input:"text ..255"`
	// Series lists minor versions, such as v8.0, each of which can use the data of the one before it.
	Series []string `yaml:"series"`
}

// Values of the fields of versionsSpec.
const (
	partPatch = "patch"
	partMinor = "minor"
	partMajor = "major"
)

// seriesOf returns the part of a version that must stay the same.
func seriesOf(version, mayChange string) string {
	switch mayChange {
	case partPatch:
		return semver.MajorMinor(version)
	case partMinor:
		return semver.Major(version)
	default:
		return ""
	}
}

// release is a version of a kind's software, with the rules in its image.
type release struct {
	version string
	versionsSpec
}

func (l *loader) checkSeries() {
	series := l.kind.spec.Versions.Series

	for i, version := range series {
		path := fmt.Sprint("versions.series.", i)
		l.checkFormat(path, version, seriesFormat)

		if i > 0 && semver.IsValid(version) && semver.Compare(version, series[i-1]) <= 0 {
			l.errorf(path, "must be later than %s; list the oldest first", series[i-1])
		}
	}
}

// successorOf returns the series that follows that of a version, or "".
func (s versionsSpec) successorOf(version string) string {
	i := slices.Index(s.Series, semver.MajorMinor(version))
	if i < 0 || i == len(s.Series)-1 {
		return ""
	}

	return s.Series[i+1]
}

// requiredSeries returns "" if one release can use the data of another, and otherwise the versions that
// can, such as "v17.x". The later release knows both formats, so its rule comes first.
func requiredSeries(from, to release) string {
	if to.successorOf(from.version) == semver.MajorMinor(to.version) && semver.IsValid(to.version) {
		return ""
	}

	mayChange := cmp.Or(to.Upgrade, from.Upgrade, partMajor)
	if semver.Compare(to.version, from.version) < 0 {
		mayChange = cmp.Or(from.Downgrade, to.Downgrade, partPatch)
	}
	if series := seriesOf(from.version, mayChange); series != seriesOf(to.version, mayChange) {
		return series + ".x"
	}
	return ""
}

// validateVersion refuses to change a cluster's nodes to an image that can neither use its data nor convert it.
func validateVersion(k *Kind, c *model.Cluster, from, to *model.NodeImage) error {
	was, now := k.kindOf(from), k.kindOf(to)
	version := k.dataVersion(c, from)

	series := requiredSeries(release{version, was.spec.Versions}, release{to.Version, now.spec.Versions})
	if series == "" || k.Converts(c.Version, to) {
		return nil
	}

	if next := now.spec.Versions.successorOf(version); next != "" && semver.Compare(to.Version, next) > 0 {
		return model.Errorf(model.CodeInvalidEntity, "cluster %s has version %s, and cannot skip %s on its way to %s", c.Name, version, next, to.Version).
			WithAction("change it to an image of %s.x first", next)
	}

	if now.isLaterSeries(c.Version, to) {
		return model.Errorf(model.CodeInvalidImageState, "cluster %s has version %s, and the image of %s has no %s to convert its data",
			c.Name, c.Version, to.Version, now.missingPrograms(c.Version, to)).
			WithAction("ask an operator for an image with both versions; see /manual/use/postgresql-admin#major-upgrades on the server")
	}
	return model.Errorf(model.CodeInvalidEntity, "cluster %s cannot be changed from version %s to %s, which may not support the stored data",
		c.Name, version, to.Version).WithAction("choose an image of %s, or create a new cluster and move the data there", series)
}
