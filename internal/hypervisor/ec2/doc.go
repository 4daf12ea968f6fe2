// Package ec2 runs cluster nodes in one availability zone of an Amazon VPC. Each zone is a host of its own, so
// that Pleiad spreads nodes over zones and keeps them with their volumes. No real account has run this
// driver: test/ec2 tests it against the imitation moto.
//
// A VM is a network interface and, once it is created, an instance. The interface comes first and goes last,
// so that a VM stays listed while anything is left of it. An instance starts as it is launched, and so the
// driver offers no standalone VMs.
//
// Every object gets our tags in the request that creates it. Lists lag behind changes, so the driver waits
// until it sees what it has created, and sends client tokens that make a repeated creation harmless. A snapshot that
// an interruption has left without a use is listed as a disk, which makes it an orphan.
package ec2
