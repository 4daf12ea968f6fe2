// Package datadisks gives cluster nodes their data disks, and passes each disk on to the successor
// of its node.
//
// A disk names the one node that may have it (Disk.NodeID). The transaction that stores a node
// either creates its disk or hands it the disk of its predecessor, so a disk whose node is gone has no
// successor and can be deleted. Everything else follows from the stored VMs and disks: [Keeper.Tend]
// gathers them, a pure function decides, and packages vms and disks do the work on the hosts.
package datadisks
