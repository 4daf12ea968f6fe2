// Package moves takes standalone VMs off a host that is being evacuated.
//
// A move reserves a second host, stops the VM, and copies it with its disks. One transaction then switches
// the records to the copies. The original is deleted last, so a move that fails starts it again.
//
// Each attempt first records new ids for its copies. A former owner of the shard that is still
// copying can therefore only make an orphan.
package moves
