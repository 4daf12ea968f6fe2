package hypervisor

import (
	"context"
	"io"
)

// RootDisk takes the place of an ID for the root disk of a VM.
const RootDisk = "root"

// Archiver is implemented by Drivers that can back up the disks of a VM, and create a VM from them on any host
// with the same hypervisor. Their Connector must be a Copier.
type Archiver interface {
	// SaveDisks calls save for each of these disks of a VM, in their order. RootDisk and all of the VM's own disks
	// come first, or are all left out. ImportDisk accepts the content of a persistent disk.
	//
	// A host that can read them only while the VM is stopped returns Unsupported. With no disks, SaveDisks only removes what an
	// interrupted call has left.
	SaveDisks(ctx context.Context, vmID string, diskIDs []string, save SaveFunc) (Notes, error)
	// LoadVM creates a stopped VM from a saved root disk and saved Spec.Disks. It needs no image. The IDs of the VM
	// and of its disks must be new. After a failure, the caller must call PurgeVM.
	LoadVM(ctx context.Context, spec VMSpec, saved SavedVM) error
}

// SaveFunc stores the content of a disk.
type SaveFunc func(SavedDisk) error

// SavedDisk is the content of a disk, without compression where the host allows that.
type SavedDisk struct {
	ID string
	// Gradual is set if the host reads one file after the other while the VM can change them.
	Gradual bool
	Write   func(io.Writer) error
}

// Notes have what a driver must know about a VM, apart from its disks, to load it.
type Notes map[string]string

// SavedVM is a VM in a backup.
type SavedVM struct {
	Notes Notes
	// Copy is set if the guest must set itself up as another machine.
	Copy bool
	// Write writes a disk. The root disk has the index 0, and those of VMSpec.Disks follow.
	Write func(index int, w io.Writer) error
}

// Read passes the content of a disk to a function.
func (s SavedVM) Read(index int, read func(io.Reader) error) error {
	return Pipe(func(w io.Writer) error { return s.Write(index, w) }, read)
}
