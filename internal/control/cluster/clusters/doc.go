// Package clusters carries out the decisions of cluster kinds.
//
// An operation asks the kind which nodes a cluster needs. In one transaction, it reserves all of
// them through package admission and records a task. The reconciler passes the
// cluster's current state to the kind and applies its decision, first to make the cluster ready
// and then to keep it healthy.
package clusters
