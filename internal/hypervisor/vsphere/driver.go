package vsphere

import (
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	dialTimeout   = driverkit.DialTimeout
	loginTimeout  = 30 * time.Second
	queryTimeout  = time.Minute // also limits each request of a longer call
	changeTimeout = 10 * time.Minute
	copyTimeout   = 6 * time.Hour // copies the content of a disk
)

// Driver runs VMs in a cluster or resource pool of a vCenter, or on a standalone ESXi.
type Driver struct{ *host }

var (
	_ hypervisor.Discs     = (*Driver)(nil)
	_ hypervisor.Screens   = (*Driver)(nil)
	_ hypervisor.Inspector = (*Connector)(nil)
)

// host is a session and the part of its inventory that the settings select.
type host struct {
	driverkit.Host
	*session
	release  func() error
	settings map[string]string

	datacenter *object.Datacenter
	// compute is a cluster or a single machine. pod is a datastore cluster, if one is set.
	compute, rootPool, pool, folder, pod entity
	policy                               string // the ID of the storage policy, if one is set
	// identity changes when the resource pool is recreated. firstIdentity does not, so that the
	// host still finds its VMs and images.
	identity, firstIdentity string

	cached atomic.Pointer[resources]
	turn   atomic.Uint32 // rotates through the machines
	// forkFailure says why the last node could not be forked.
	forkFailure atomic.Pointer[string]
}

// Close implements hypervisor.Driver. The last driver of a session signs out.
func (d *Driver) Close() error { return d.release() }

// call runs f with a deadline and explains its error.
func (h *host) call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error) error {
	return h.Call(ctx, action, timeout, f, h.explain)
}

// change is like call, but waits for other changes to the VM, image or disk.
func (h *host) change(ctx context.Context, action, id string, timeout time.Duration, f func(context.Context) error) error {
	return h.call(ctx, action+" "+id, timeout, func(ctx context.Context) error {
		if !safeID.MatchString(id) {
			return fmt.Errorf("ID %q is not valid", id)
		}
		return h.locked(ctx, h.key()+id, func() error { return f(ctx) })
	})
}

// cleanUp runs f, briefly even if ctx has ended. It ignores the error, because the caller has
// one already, and the next call for the object cleans up again.
func cleanUp(ctx context.Context, f func(context.Context) error) {
	timeout := queryTimeout
	if ctx.Err() != nil {
		timeout = time.Second
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	_ = f(ctx)
}

// key tells this host's objects from those of other hosts with the same vCenter or datastores.
func (h *host) key() string { return digest(h.firstIdentity) }

// profile returns the storage policy for new VMs and disks.
func (h *host) profile() []types.BaseVirtualMachineProfileSpec {
	if h.policy == "" {
		return nil
	}
	return []types.BaseVirtualMachineProfileSpec{&types.VirtualMachineDefinedProfileSpec{ProfileId: h.policy}}
}

var (
	safeID      = regexp.MustCompile(`^[A-Za-z0-9-]{1,64}$`)
	unsafeRunes = regexp.MustCompile(`[^A-Za-z0-9_.-]`)
)

// safeName returns a name that needs no escaping, and leaves room for a suffix within
// vSphere's 80 characters.
func safeName(name string) string {
	name = unsafeRunes.ReplaceAllString(name, "-")
	return name[:min(len(name), 63)]
}

// uniqueName adds a suffix, because names in Pleiad need not be unique.
func uniqueName(name, id string) string { return safeName(name) + "-" + digest(id) }

func digest(text string) string { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(text))) }

// derivedID returns the InstanceUuid of a VM that has no ID in Pleiad.
func derivedID(parts ...string) string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("pleiad:"+strings.Join(parts, "/"))).String()
}
