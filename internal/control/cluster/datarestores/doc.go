// Package datarestores restores VMs, disks, volumes and namespaces.
//
// A restore has three phases. It first fetches the data into scratch disks, which shows whether the backup is whole, and
// changes nothing. It then backs up what it will replace. Only then does it replace that: a disk keeps its record and gets
// the place of its scratch disk, in one transaction. Each phase records its end, so another server continues from there.
package datarestores
