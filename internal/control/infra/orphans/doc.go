// Package orphans compares the VMs and disks on hosts with the store. It removes orphans and
// restarts VMs that should be running.
//
// An orphan is a VM or disk of this installation that could not be deleted or is missing from
// the store. VMs and disks with another owner are never touched.
package orphans
