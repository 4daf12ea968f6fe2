// Package lifecycle makes the decisions that all kinds of cluster have in common: which node founds
// a cluster and which one leads it, when a node may join, which nodes the quorum can spare, how
// nodes are repaired, replaced and removed, and what users are told about it.
//
// A kind describes its [Software], and builds a [Cluster] from each view. [Cluster.Decide] lets it set
// the plans of the nodes, and makes the decision. [Cluster.Report] adds what users see.
//
// The guarantees:
//
//   - No decision costs a group its quorum. Voters join and leave one at a time, and whatever takes a node
//     down asks the [Budget]. A member that is silent or does not answer counts as failed.
//   - Only a user starts the recovery of a lost quorum. See [PlanRecovery] and [Revive].
//   - A node is lost only if two sources agree: its agent is silent, and its host or the cluster
//     reports it as failed. While the leader is silent, nothing is replaced, because the server
//     itself may be cut off.
//   - A node whose agent answers gets a remedy first, and is replaced only if that does not help. A
//     node that still works stays until its successor can take over.
//   - A node that is mending itself is left alone while it makes progress.
//   - A condition is True only while a node that reports keeps checking it.
//
// The package is pure. A Cluster belongs to one decision, and is not safe for concurrent use.
package lifecycle
