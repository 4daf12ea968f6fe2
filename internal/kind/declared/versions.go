package declared

import (
	"cmp"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/model"
)

// versionsSpec has the most significant part of the version that a change in each direction may alter.
type versionsSpec struct {
	Upgrade   string `yaml:"upgrade"`
	Downgrade string `yaml:"downgrade"`
}

// Values of the fields of versionsSpec.
const (
	partPatch = "patch"
	partMinor = "minor"
	partMajor = "major"
)

func (l *loader) checkVersions() {
	v := l.kind.spec.Versions
	checkChoice(l, "versions.upgrade", cmp.Or(v.Upgrade, partMajor), partPatch, partMinor, partMajor)
	checkChoice(l, "versions.downgrade", cmp.Or(v.Downgrade, partPatch), partPatch, partMinor, partMajor)
}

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

// requiredSeries returns "" if the software in one image can use the data of another, and otherwise
// the versions that can, such as "v17.x". The later image knows both formats, so its rule comes first.
func (k *Kind) requiredSeries(from, to *model.NodeImage) string {
	was, now := k.kindOf(from).spec.Versions, k.kindOf(to).spec.Versions
	mayChange := cmp.Or(now.Upgrade, was.Upgrade, partMajor)
	if semver.Compare(to.Version, from.Version) < 0 {
		mayChange = cmp.Or(was.Downgrade, now.Downgrade, partPatch)
	}
	if series := seriesOf(from.Version, mayChange); series != seriesOf(to.Version, mayChange) {
		return series + ".x"
	}
	return ""
}

func (k *Kind) validateVersion(c *model.Cluster, from, to *model.NodeImage) error {
	series := k.requiredSeries(from, to)
	if series == "" {
		return nil
	}
	return model.Errorf(model.CodeInvalidEntity, "cluster %s cannot be changed from version %s to %s, which may not support the stored data",
		c.Name, from.Version, to.Version).WithAction("choose an image of %s, or create a new cluster and move the data there", series)
}
