// Package datadisks gives cluster nodes their data disks, and passes each disk on to the successor
// of its node.
//
// A disk names the one node that may have it (Disk.NodeID). The transaction that stores a node
// either creates its disk or hands it the disk of its predecessor, so a disk whose node is gone has no
// successor and can be given up. Everything else follows from the stored VMs and disks: [Keeper.Tend]
// gathers them, a pure function decides, and packages vms and disks do the work on the hosts.
//
// Each disk also records which data it holds (Disk.Data), from the moment when its node first serves. A
// restore or a recovery starts a new generation of the data. By that record, [disks.Gate] decides whether a
// disk can be deleted, a resize whether a node can go, and a kind whether a node may found the cluster again.
package datadisks
