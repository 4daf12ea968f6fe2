// Package backupcmd has the commands that back up and restore clusters, VMs and disks, and that undo deletions.
package backupcmd
