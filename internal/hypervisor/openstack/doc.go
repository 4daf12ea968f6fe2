// Package openstack runs cluster nodes in one project of an OpenStack cloud.
//
// A VM is its ports in Neutron and, once it is created, a server in Nova. The ports come first and go
// last, so that a VM stays listed while anything is left of it. Nova boots a server as it builds it, and
// so the driver offers no standalone VMs, which must start out stopped.
//
// OpenStack chooses all IDs, and has no token that makes a creation safe to repeat. Each object therefore
// carries our ID from its first request, the driver looks for it before it creates one, and a deletion
// removes all objects with that ID.
//
// A node reads its user data from a config drive. Its disks are on a SCSI controller, where it sees
// their whole serial numbers.
package openstack
