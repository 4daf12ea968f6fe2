package kind

import "github.com/pleiad/pleiad/internal/model"

// UpgradeChecker is a kind that can look into a cluster before an upgrade. Its Decide plans the
// check in Cluster.UpgradeCheck.
type UpgradeChecker interface {
	// UpgradeCheckProgress reports on that check. It fails if something stands in the upgrade's way.
	UpgradeCheckProgress(v View) Progress
}

// Converter is a kind whose images can run the data of an earlier version, and convert it to their own. Its Decide
// carries out Cluster.Conversion, and reports on it in Decision.Conversion.
type Converter interface {
	// Converts reports whether data of a version needs that in an image, and can have it.
	Converts(version string, image *model.NodeImage) bool
}

// Converts is like Converter.Converts for any kind.
func Converts(k Kind, version string, image *model.NodeImage) bool {
	converter, can := k.(Converter)
	return can && converter.Converts(version, image)
}
