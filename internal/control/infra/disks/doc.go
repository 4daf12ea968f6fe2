// Package disks creates, copies, enlarges, moves and deletes persistent disks, which outlive
// the VMs that they are attached to.
package disks
