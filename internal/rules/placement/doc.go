// Package placement chooses a host and a datastore for each VM.
//
// Filters exclude hosts by state, requested hosts, zones and tags, datastore, network, image,
// capabilities, devices, capacity and kernel limits. Of the remaining hosts, the package prefers those with the fewest
// nodes of the same spread label on one machine, then in the zone, then on the host. Among those it
// takes the host with the highest score: the smallest free share of memory, CPU and storage after
// placing the VM, minus a penalty if the image must be copied first.
//
// On a host with fixed sizes, a VM takes the smallest free machine that is large enough. Between
// hosts, the smaller machine comes before all other preferences, except for nodes that must be spread.
// A host without fixed sizes always has the exact size. Devices that other requests may need count
// more than size, and lower the score of a host without fixed sizes.
//
// Memory and storage are never overcommitted. CPU is overcommitted by Policy.CPUOvercommit,
// but no VM gets more CPUs than its host has.
//
// In a large fleet only a random sample of hosts is examined first. If no host of the
// sample fits, or another host might be better for spreading, all hosts are examined. So a
// single node, or several identical ones, are refused only if there is no room for them.
// Different nodes are placed greedily, the largest first, and packed as tightly as possible
// in a second attempt. That may miss a solution that exists.
//
// The package is pure: no I/O, no clock, no goroutine; the caller provides the random
// source. A Fleet is safe for concurrent use. It is a cache of the store: Place reserves
// capacity immediately, so that callers in one process do not choose the same space, but
// the store's transaction must check the capacity again. If that check fails, the caller
// calls Release, then Set with the host's new state, then Place again.
package placement
