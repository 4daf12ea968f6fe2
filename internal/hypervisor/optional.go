package hypervisor

import (
	"context"
	"io"
	"net"
	"net/netip"

	"github.com/pleiad/pleiad/internal/model"
)

// BlankSize is how much of a disk a node reads to make sure that it may format it.
const BlankSize = 160 << 20

// Optional has the methods that belong to a capability. On a host without it, they behave like
// those of Minimal.
type Optional interface {
	// ResizeVM changes the CPUs and the memory of a stopped VM, but not its disks. It returns
	// ErrNotFound if the VM does not exist.
	ResizeVM(ctx context.Context, id string, resources model.Capacity) error
	// SuspendVM suspends a running VM and keeps its memory. It does nothing if the VM is
	// suspended or stopped.
	SuspendVM(ctx context.Context, id string) error
	// ExportVM writes the root disk of a stopped VM as an image file, which EnsureImage
	// accepts as the only part of a payload.
	ExportVM(ctx context.Context, id string, w io.Writer) error
	// ConsoleTail returns the end of the VM's console output, at most max bytes.
	ConsoleTail(ctx context.Context, id string, max int) (string, error)

	// CreateDisk creates a persistent disk. It succeeds if a disk with that ID exists. The first
	// BlankSize bytes of a new disk must read as zeros, unless the host's facts have NoisyDisks.
	CreateDisk(ctx context.Context, spec DiskSpec) error
	// GrowDisk enlarges a disk to size bytes, even while it is attached. It succeeds if the disk
	// has that size, and returns Unsupported if it is larger.
	GrowDisk(ctx context.Context, id string, size int64) error
	// Disks lists all persistent disks of Pleiad on this host, including those of other
	// installations. It may omit those on datastores that Facts reports as unavailable.
	Disks(ctx context.Context) ([]Disk, error)
	// AttachDisk attaches a disk to a VM on the same host. A running VM sees it immediately.
	// It succeeds if the disk is already attached to this VM, fails if it is attached to
	// another one, and returns ErrNotFound if the VM or the disk does not exist.
	AttachDisk(ctx context.Context, vmID string, at DiskAt) error
	// DetachDisk detaches a disk from a VM. It succeeds if the disk is not attached, or if
	// the VM does not exist.
	DetachDisk(ctx context.Context, vmID, diskID string) error
	// ExportDisk writes the content of a disk for ImportDisk on another host with the same
	// driver. It fails if the disk is attached.
	ExportDisk(ctx context.Context, id string, w io.Writer) error
	// ImportDisk creates a disk with exported content. r must return an error if the content
	// is incomplete, because the host may not notice it. ImportDisk then leaves no disk.
	ImportDisk(ctx context.Context, spec DiskSpec, r io.Reader) error
	// DeleteDisk deletes a disk that is not attached. It succeeds if the disk does not exist.
	DeleteDisk(ctx context.Context, id string) error
}

// Addresser is implemented by Drivers whose facts say that they assign addresses, or MAC addresses.
type Addresser interface {
	// AssignAddresses returns spec.Networks with their MAC and IP addresses, which stay the same for
	// that ID until DeleteVM. It precedes CreateVM, because the user data contains the addresses.
	// From then on, VMs lists the ID, so that an interrupted creation leaves nothing unseen.
	AssignAddresses(ctx context.Context, spec VMSpec) ([]model.VMNetwork, error)
}

// Router is implemented by Drivers whose facts say that they route floating addresses, or have forwarded ones, which
// they translate to the VM's own. One of the first sort that is an Addresser may also assign the Prefix and the Gateway
// of the first interface.
type Router interface {
	// RouteFloating makes the network deliver the packets for an address to a VM, and no longer to another
	// one, even if that is on another host. It refuses an address that is in use outside the VM's installation.
	// DeleteVM ends the delivery.
	RouteFloating(ctx context.Context, vmID string, address netip.Addr) error
}

// Answerer is implemented by a Connector whose hosts are machines that call Pleiad.
type Answerer interface {
	// Answer lets sessions use the connection of an authenticated machine, until it fails or ctx ends.
	Answer(ctx context.Context, m *model.Machine, conn net.Conn) error
}

// Minimal implements Optional for a host that can do none of it. A driver embeds it, and overrides
// the methods that it supports.
type Minimal struct{}

var _ Optional = Minimal{}

func refuse(c model.Capability) error { return c.Refusal("the host") }

// ResizeVM needs model.CapabilityResize.
func (Minimal) ResizeVM(context.Context, string, model.Capacity) error {
	return refuse(model.CapabilityResize)
}

// SuspendVM needs model.CapabilitySuspend.
func (Minimal) SuspendVM(context.Context, string) error { return refuse(model.CapabilitySuspend) }

// ExportVM needs model.CapabilityImagesOfVMs.
func (Minimal) ExportVM(context.Context, string, io.Writer) error {
	return refuse(model.CapabilityImagesOfVMs)
}

// ConsoleTail needs model.CapabilityConsoles.
func (Minimal) ConsoleTail(context.Context, string, int) (string, error) {
	return "", refuse(model.CapabilityConsoles)
}

// CreateDisk needs model.CapabilityDisks.
func (Minimal) CreateDisk(context.Context, DiskSpec) error { return refuse(model.CapabilityDisks) }

// GrowDisk needs model.CapabilityDisks.
func (Minimal) GrowDisk(context.Context, string, int64) error { return refuse(model.CapabilityDisks) }

// AttachDisk needs model.CapabilityDisks.
func (Minimal) AttachDisk(context.Context, string, DiskAt) error {
	return refuse(model.CapabilityDisks)
}

// ExportDisk needs model.CapabilityDiskMoves.
func (Minimal) ExportDisk(context.Context, string, io.Writer) error {
	return refuse(model.CapabilityDiskMoves)
}

// ImportDisk needs model.CapabilityDiskMoves.
func (Minimal) ImportDisk(context.Context, DiskSpec, io.Reader) error {
	return refuse(model.CapabilityDiskMoves)
}

// Disks returns none.
func (Minimal) Disks(context.Context) ([]Disk, error) { return nil, nil }

// DetachDisk succeeds, because no disk is attached.
func (Minimal) DetachDisk(context.Context, string, string) error { return nil }

// DeleteDisk succeeds, because no disk exists.
func (Minimal) DeleteDisk(context.Context, string) error { return nil }
