// Package vmcmd has the commands for VMs and disks.
package vmcmd
