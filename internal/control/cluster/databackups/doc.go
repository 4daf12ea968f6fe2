// Package databackups takes and keeps the backups of VMs, disks and volumes. Package datarestores restores them.
//
// The server reads a VM or a disk from its host, as an image that only the same hypervisor can use. A node reads a volume as
// files. restic stores either in the repository of the owner, which is the VM, the disk, or the volume's cluster.
//
// The backups of one owner run one after the other. Each first stores a record of its work, which says what to undo after a crash.
package databackups
