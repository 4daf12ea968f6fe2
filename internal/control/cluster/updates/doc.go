// Package updates changes the settings, the flavors, the pools and the data disks of running clusters.
//
// An update stores the new values in the cluster, and the previous ones in Cluster.Update. The kind then
// brings one node after another to the cluster's values. If that fails or is canceled, the previous
// values become the cluster's again, and the kind does the same once more.
//
// The guarantees:
//
//   - A request that is refused changes nothing.
//   - The cluster holds the quota of the larger flavors until the update ends, so a rollback needs none.
//   - Disks grow in any state of the cluster, and a rollback does not shrink them.
package updates
