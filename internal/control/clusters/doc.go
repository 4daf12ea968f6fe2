// Package clusters carries out the decisions of cluster kinds.
//
// An operation asks the kind which nodes a cluster needs, reserves quota, capacity and
// addresses for all of them in one transaction, and records a task. The reconciler passes the
// cluster's current state to the kind and applies its decision, first to make the cluster ready
// and then to keep it healthy.
package clusters
