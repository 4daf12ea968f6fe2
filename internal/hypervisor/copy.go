package hypervisor

import "context"

// Instance is a VM on the host of a session.
type Instance struct {
	Host Driver
	Spec VMSpec
}

// Copier is implemented by Connectors that can copy VMs between their hosts.
type Copier interface {
	// CopyVM creates a stopped VM with the content of the root disk and the Spec.Disks of a stopped VM
	// without persistent disks. The copy needs neither the original nor its image.
	// The IDs of the copy and of its disks must be new. After a failure, the caller must call PurgeVM.
	CopyVM(ctx context.Context, from, to Instance) error
	// PurgeVM deletes either side of a copy, with all that CopyVM has left there. It succeeds if there is nothing.
	PurgeVM(ctx context.Context, vm Instance) error
}
