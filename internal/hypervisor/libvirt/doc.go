// Package libvirt runs VMs on KVM hosts. It uses nothing but libvirt's API, so it needs neither
// a shell on the host nor access to its files.
//
// A VM is a domain whose UUID is our ID and whose metadata repeats it. Its root disk is a qcow2
// overlay of the image, and a NoCloud seed has its user data. Other disks are on a SCSI
// controller, which can unplug them without the help of the guest.
//
// Volumes have no metadata and cannot be renamed. Their names therefore say whose they are (see
// volumeName), and an upload writes the first bytes of a file last to mark it as complete.
//
// libvirt's calls cannot be canceled. Each request has a connection to itself, and closes it
// when its context ends. The daemon may still finish the call, which a retry must expect.
package libvirt
