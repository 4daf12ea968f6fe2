package kind

// UpgradeChecker is a kind that can look into a cluster before an upgrade. Its Decide plans the
// check in Cluster.UpgradeCheck.
type UpgradeChecker interface {
	// UpgradeCheckProgress reports on that check. It fails if something stands in the upgrade's way.
	UpgradeCheckProgress(v View) Progress
}
