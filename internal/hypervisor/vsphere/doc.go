// Package vsphere is the driver for vCenter and standalone ESXi, version 7 and later. It has
// been tested only against govmomi's simulator, with the corrections in package vspheretest.
//
// A host of Pleiad is a cluster or resource pool of a vCenter, or a standalone ESXi. This
// package calls a single ESXi server a machine. Hosts with the same credential share a session.
//
// # VMs
//
// A VM's InstanceUuid is its ID, so the driver finds it wherever DRS or HA moved it. The
// advanced setting pleiad.vm marks it as ours and holds the driver's state. A VM is created in
// two steps, because its directory is known only after the first: the driver clones the image,
// and then adds the devices and the user data. A clone is linked unless its root disk must
// grow, which vSphere refuses for a disk with a parent.
//
// ESXi cannot clone. The driver copies the image's disk once to each datastore, creates an
// empty VM, and adds a child of that copy.
//
// With clone=instant, a node is forked from a frozen parent on its machine, and runs at once.
// The first node of a shape on a machine starts that parent, and is itself a linked clone. The
// parents of a shape go with its last node.
//
// In vCenter, a VM is in the folder pleiad/TENANT/PROJECT/CLUSTER and has a tag for each level.
// Folders, tags and DRS rules are removed with their last VM.
//
// # Images
//
// An image is a template with a snapshot. Only the disk and the firmware type of an OVA are
// used, so its descriptor cannot add devices or settings. An existing template is copied once
// and never changed. Disks are transferred directly to and from port 443 of the machines.
//
// # Persistent disks
//
// Persistent disks are files in the directory pleiad-disks of a datastore. They are attached
// as independent disks, which snapshots and Storage DRS leave alone. Before the driver destroys
// a VM, it detaches them and all other disks outside the VM's directory, such as CSI volumes.
// A guest sees a disk at the first free SCSI unit. Its serial number is not its ID in Pleiad.
package vsphere
