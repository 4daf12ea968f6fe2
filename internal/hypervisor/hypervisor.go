// Package hypervisor is the contract between Pleiad and a hypervisor.
//
// A Driver talks to one host. Every operation is idempotent by our ID: it succeeds if the
// object to create exists, or the object to remove does not. An interrupted operation can
// therefore be repeated. A driver tags everything that it creates on the host, and never
// lists or changes anything without our tag.
//
// Every call must return soon after its context ends. A driver also has its own deadline
// for each request, so that a caller without a deadline notices a host that hangs.
//
// A host says in its facts what it cannot do, and Pleiad then refuses such requests before it calls
// the driver. The smallest driver implements Core, and embeds Minimal.
//
// A Driver is safe for concurrent use. Every driver must pass the tests in
// hypervisor/conformance.
package hypervisor

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// ErrNotFound means that the host does not have the VM or disk.
var ErrNotFound = errors.New("not found on this host")

// QuotaError is the error of Facts if a cloud works, but has not reported its quota. The facts are then
// complete except for Capacity, MaxVMs and Datastores.
type QuotaError struct{ Cause error }

func (e *QuotaError) Error() string { return e.Cause.Error() }
func (e *QuotaError) Unwrap() error { return e.Cause }

// Driver runs VMs on one host. Errors a user can act on are *model.Error with
// codes HostUnreachable, HostCertificate, HostUnauthorized, HostDriver,
// HypervisorError, InsufficientCapacity or Unsupported.
type Driver interface {
	Core
	Optional
}

// Core is what every host can do.
type Core interface {
	// Facts returns the host's capacity, networks, datastores and limits, and what it cannot do.
	Facts(ctx context.Context) (model.HostFacts, error)

	// EnsureImage makes the image available on the host. If the host does not have it,
	// EnsureImage calls open and reads the payload once, as a stream.
	EnsureImage(ctx context.Context, image Image, open func() (Payload, error)) error
	// DeleteImage deletes an image. It succeeds if the image does not exist.
	DeleteImage(ctx context.Context, imageID string) error

	// CreateVM creates a stopped VM. A node may be running instead, as a fork or a cloud's server is.
	// If a VM with that ID exists, CreateVM returns it.
	CreateVM(ctx context.Context, spec VMSpec) (VM, error)
	// VM returns the VM with our ID, or ErrNotFound.
	VM(ctx context.Context, id string) (VM, error)
	// VMs lists all VMs of Pleiad on this host, including those of other installations.
	VMs(ctx context.Context) ([]VM, error)
	// StartVM starts a stopped VM or resumes a suspended one. It succeeds if the VM is running.
	StartVM(ctx context.Context, id string) error
	// StopVM shuts a VM down, and stops it by force after the grace period. It succeeds if
	// the VM is stopped.
	StopVM(ctx context.Context, id string, graceSeconds int) error
	// DeleteVM deletes a VM, even a running one, with the disks that it was created with. It
	// keeps disks that were attached later. It succeeds if the VM does not exist.
	DeleteVM(ctx context.Context, id string) error

	// Close ends the session with the host.
	Close() error
}

// Discs is implemented by Drivers whose VMs have a drive for discs.
type Discs interface {
	// AttachISO inserts a disc into a VM's drive and ejects the previous one.
	AttachISO(ctx context.Context, vmID string, iso model.ISO, r io.Reader) error
	// DetachISO ejects the disc. It succeeds if the drive is empty.
	DetachISO(ctx context.Context, vmID string) error
}

// Filters is implemented by Drivers that filter the addresses of VMs.
type Filters interface {
	// SetFloating replaces the floating addresses of a VM's first interface, without interrupting
	// its traffic. The other fields of n are those that the VM was created with.
	SetFloating(ctx context.Context, vmID string, n model.VMNetwork) error
}

// Firewall is implemented by Drivers whose facts can say that they restrict sources. CreateVM then honors them too.
type Firewall interface {
	// SetSources gives the interfaces of a VM their Restricted and Sources, whether it runs or not. The other fields are
	// those that it was created with. Replies to the VM's own connections always pass.
	SetSources(ctx context.Context, vmID string, networks []model.VMNetwork) error
}

// Screens is implemented by Drivers whose VMs have a screen.
type Screens interface {
	// ConsoleTicket returns a ticket that gives access to the screen of a running VM.
	ConsoleTicket(ctx context.Context, vmID string) (model.ConsoleTicket, error)
}

// Networks is implemented by Drivers whose facts say that they create networks.
type Networks interface {
	// EnsureNetwork creates a network or updates it.
	EnsureNetwork(ctx context.Context, spec NetworkSpec) error
	// PruneNetworks deletes the networks of an installation, except those named in keep and those
	// that a VM uses. It returns the names of the deleted networks.
	PruneNetworks(ctx context.Context, owner string, keep []string) (deleted []string, err error)
}

// NetworkSpec describes one host's part of a network that Pleiad creates.
type NetworkSpec struct {
	// Name has at most 11 characters.
	Name string
	// Owner is the ID of our installation.
	Owner string
	// Segment identifies the network in tunnels between hosts. It has 24 bits.
	Segment uint32
	// Gateway is set for the one host that routes, masquerades and resolves names for the network.
	// GatewayMAC stays the same when another host takes over.
	Gateway    netip.Prefix
	GatewayMAC string
	// The gateway refuses connections from DenyFrom and to DenyTo. Each entry is a CIDR or FIRST-LAST.
	DenyFrom, DenyTo []string
}

// Image identifies an image for EnsureImage.
type Image struct {
	ID string
	// Name is shown to the host's operator.
	Name string
	// SHA256 is the checksum of the uploaded file, hexadecimal.
	SHA256 string
	// Node marks a node image, which must contain the agent.
	Node bool
	// Owner is the ID of our installation. A host that charges for the remains of an interrupted
	// upload lists them as its disks, so that they become orphans.
	Owner string
	// Progress tells the caller, which ends a copy that stalls, that this one advances. Reading the payload
	// says the same. It may be nil.
	Progress func() `json:"-"`
}

// Payload has the parts of an image, such as the metadata tarball and the squashfs for LXD.
type Payload struct {
	// Parts are found by the name of their format, such as "lxd-squashfs".
	Parts map[string]Part
	// Close closes all parts. It may be nil.
	Close func() error
}

// Part is one file of a payload.
type Part struct {
	Reader io.Reader
	Size   int64
}

// UnknownSize is the size of a Part whose reader fails if it is incomplete.
const UnknownSize = -1

// VMSpec describes a VM to create.
type VMSpec struct {
	// ID is our ID, a UUID. Drivers derive the name on the host from it.
	ID string
	// GuestID replaces ID towards cloud-init, which would otherwise set up a copy again, with new SSH keys.
	GuestID string
	// Name is the host name in the VM. Hosts that support it also show it to the operator.
	Name    string
	ImageID string
	// Resources limits CPU and memory, and has the size of the root disk, 0 for the image's own.
	Resources model.Capacity
	// Size names one of the host's fixed sizes, if it has any. Resources then has its CPUs and its memory.
	Size string
	// Devices are among those of the host or of the size. The driver chooses the cards. If too few are
	// free, CreateVM or StartVM returns InsufficientCapacity.
	Devices   model.Devices
	Datastore string
	Networks  []model.VMNetwork
	// UserData is a cloud-config document.
	UserData []byte
	// Node marks a cluster node, whose agent configures the network.
	Node bool
	// Workload is what a node runs. Nodes stored by earlier versions have none, and run pods.
	Workload model.Workload
	// Owner is the ID of our installation, which identifies its orphaned VMs.
	Owner string
	// Tags are shown to the host's operator, such as the cluster and the role.
	Tags map[string]string
	// Environment has the environment variables of the first process in the VM.
	Environment map[string]string
	// Disks are created and deleted with the VM.
	Disks []DiskAt
	// Tenant, Project and Cluster are the names under which the host's operator finds the VM.
	// Any of them may be empty.
	Tenant, Project, Cluster string
	// Apart names a group of VMs that should run on different machines, if the host has several.
	Apart string
	// StrictlyApart asks a host that chooses machines itself to fail rather than to use one twice.
	StrictlyApart bool
	// Task is the reference that an earlier attempt passed to RecordTask. The driver waits for
	// that task instead of starting another.
	Task string
	// RecordTask stores the reference of a long task of the hypervisor. It may be nil.
	RecordTask func(ctx context.Context, ref string) error `json:"-"`
}

// DiskSpec describes a disk to create.
type DiskSpec struct {
	// ID is our ID, a UUID. Drivers derive the name on the host from it.
	ID string
	// Name is shown to the host's operator.
	Name string
	// Size in bytes.
	Size      int64
	Datastore string
	// Owner is the ID of our installation, which identifies its orphaned disks.
	Owner string
	// Source is the ID of a disk on the same datastore. If it is set, CreateDisk makes an
	// independent copy of that disk at one instant, and ignores Size. A host that cannot do this
	// while the source is attached returns Unsupported.
	Source string
}

// DiskAt is a disk and its place in a VM.
type DiskAt struct {
	DiskSpec
	// Path is the mount point in a system container. VMs with their own kernel get a device instead.
	Path string
}

// Disk is the state of a persistent disk on the host.
type Disk struct {
	ID    string
	Owner string
	// VMs has the IDs of the VMs that the disk is attached to.
	VMs []string
	// Serial is the end of the serial number that a VM with its own kernel sees. It is empty
	// for a system container, and may be empty while the disk is detached.
	Serial string
}

// PowerState of a VM on the host.
type PowerState string

// Power states.
const (
	Running   PowerState = "running"
	Suspended PowerState = "suspended"
	Stopped   PowerState = "stopped"
	Other     PowerState = "other" // starting, failed, or on a disconnected machine
)

// VM is the state of a VM on the host.
type VM struct {
	ID    string
	Name  string
	Owner string
	Power PowerState
	// Stalled says why the host has paused a VM by itself, and what to do. Power is then Other.
	// StartVM resumes the VM, and the host pauses it again if the cause remains.
	Stalled string
	// Addresses are the VM's addresses that the host knows, except loopback and link-local ones.
	Addresses []string
	// Booted is when the VM was last powered on, or zero if the host does not know.
	Booted time.Time
	// CPUs and Memory, in bytes, are the VM's limits. Each is 0 if it is not a fixed amount.
	CPUs, Memory int64
}

// HasCPUs reports whether the VM has the CPUs of a size, which hosts round up to whole ones.
func (v VM) HasCPUs(size model.Capacity) bool {
	return size.MilliCPU == 0 || v.CPUs == (size.MilliCPU+999)/1000
}

// HasMemory reports whether the VM has the memory of a size, which hosts round up by less than 4 MiB.
func (v VM) HasMemory(size model.Capacity) bool {
	return size.Memory == 0 || size.Memory <= v.Memory && v.Memory < size.Memory+4<<20
}

// Target has the address and the credentials of a host.
type Target struct {
	// Name is what errors call the host. It is optional.
	Name string
	// Address is a name or IP address with optional port, or unix:PATH.
	Address string
	// Fingerprint is the expected SHA-256 of the host's certificate or SSH key. Without it, a
	// driver sends no password to a host that it cannot verify in another way. It returns a
	// HostCertificate error instead, whose data has the "fingerprint" that it saw.
	Fingerprint string
	// Certificate and Key are our client certificate, PEM.
	Certificate, Key []byte
	Username         string
	// Password is a password, or a trust token that the host issued.
	Password string
	Metadata map[string]string
	// Identity is the first one that a registered host reported. A driver that marks VMs with the
	// host's identity keeps using it, and reports it as FirstIdentity if the identity has changed.
	Identity string
}

// Description tells callers what they need to know about a hypervisor before they
// connect to one of its hosts, so that none of them compares the names of drivers.
type Description struct {
	// ImageFormats are the payload formats that hosts accept, such as "lxd-squashfs".
	// Nil means any format.
	ImageFormats []string
	// Unsupported is what no host of this hypervisor can do. The facts of a host can name more.
	Unsupported []model.Capability
	// OneTimePassword means that Target.Password is only needed until the host trusts
	// our certificate, so that it must not be stored afterwards.
	OneTimePassword bool
	// TrialCost says what a trial node costs, such as money or a reboot, in words that follow "a trial will". Operators
	// must accept that. It is empty if a trial only borrows some capacity.
	TrialCost string
	// Default selects this driver for hosts that are registered without naming one.
	Default bool
	// Settings are the keys of Target.Metadata that the driver understands.
	Settings []model.HostSetting
	// CheckAddress validates Target.Address. If it is nil, an address is a name or an IP
	// address with an optional port, or unix:PATH.
	CheckAddress func(address string) error
	// Recognizes reports whether a target that names no driver looks like one of this driver's. It is optional.
	Recognizes func(Target) bool
	// DatastoresSetting and NetworksSetting are the keys of the Settings that restrict a host to
	// some of its datastores and networks. They are empty if the driver cannot do that.
	DatastoresSetting, NetworksSetting string
}

// Connector connects to the hosts of one hypervisor.
type Connector interface {
	// Describe returns the properties common to all hosts of this hypervisor. It does no I/O.
	Describe() Description
	// Connect opens an authenticated session. It uses Target.Password if the host does not
	// trust our certificate yet. It returns the fingerprint of the host's certificate.
	Connect(ctx context.Context, t Target) (d Driver, fingerprint string, err error)
}

// Inspector is implemented by Connectors that can examine a host before it is used.
type Inspector interface {
	// Inspect reports what would keep Pleiad from using the host, and changes nothing. It
	// returns an error only if it cannot sign in. Missing and wrong settings are findings.
	Inspect(ctx context.Context, t Target) (model.HostReport, error)
}

// Connectors has the available drivers by name, such as "lxd".
type Connectors map[string]Connector

// Names returns the drivers' names, sorted.
func (c Connectors) Names() []string { return slices.Sorted(maps.Keys(c)) }

// Default returns the name of the default driver, or "" if there is none.
func (c Connectors) Default() string {
	for _, name := range c.Names() {
		if c[name].Describe().Default {
			return name
		}
	}
	return ""
}

// For returns the name of the driver for a target that names none. The default driver is asked first,
// and gets the targets that no driver recognizes.
func (c Connectors) For(t Target) string {
	for _, name := range append([]string{c.Default()}, c.Names()...) {
		if connector := c[name]; connector != nil {
			if recognizes := connector.Describe().Recognizes; recognizes != nil && recognizes(t) {
				return name
			}
		}
	}
	return c.Default()
}
