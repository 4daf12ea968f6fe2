// Package conformance has the tests that every hypervisor driver must pass. They check the
// contract of package hypervisor, on a real host if possible. The tests of a driver pass a
// Fixture to Run.
//
// The host's facts select the cases: what it declares is tested, and what it rules out must be refused.
//
// The cases run one after the other on the same host. Each uses its own IDs, so that the
// last case can find what the others left behind.
package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Fixture is a host for the tests.
type Fixture struct {
	// Driver and Other are two sessions with the same host, like those of two
	// installations or of two replicas.
	Driver, Other hypervisor.Driver
	// Copier is the connector of the sessions, if it can copy VMs.
	Copier hypervisor.Copier
	// Open opens an image that boots within a second. It must request its address by DHCP if
	// the hypervisor reserves addresses, and print to the console its user data, GREETING
	// from its environment, and "disk PATH seen N times before" for each disk.
	Open func() (hypervisor.Payload, error)
	// Network returns a connection to a network of the host, with different MAC and IP
	// addresses for each i from 0 to 9.
	Network func(i int) model.VMNetwork
	// Datastore is the name of a datastore of the host.
	Datastore string
	// Foreign creates objects on the host that look like ours but are not, and returns a
	// check that they are unchanged.
	Foreign func(t *testing.T) (unchanged func(t *testing.T))
	// Images returns the number of all images on the host.
	Images func(t *testing.T) int
	// ExportFormat is the payload format that ExportVM writes. The default is "lxd-unified".
	ExportFormat string
	// Memory is the memory of each VM. The default is 64 MiB.
	Memory int64
	// Echoes is set if the VMs echo what is typed on their console.
	Echoes bool
	// Output returns what a VM has printed. Only a host without consoles needs it.
	Output func(id string) string
	// Machines is set if the VMs have their own kernel.
	Machines *Machines
	// StartsNodes is set if CreateVM returns running nodes.
	StartsNodes bool
	// NoGuests is set if the host only pretends to run VMs, so that nothing can be seen from inside them.
	NoGuests bool
	// DiskUnit is what the host rounds the sizes of disks up to, if that is more than 1 MiB.
	DiskUnit int64
}

const (
	owner   = "installation-a"
	another = "installation-b"
	// caseTimeout limits each case, so that a driver that hangs fails before the timeout of go test.
	caseTimeout = 3 * time.Minute
)

// suite is the fixture together with the state of one case.
type suite struct {
	*testing.T
	Fixture
	ctx   context.Context
	image hypervisor.Image
	// declared says which cases apply, and how to ask for a VM.
	declared model.HostFacts
}

// Run runs all cases on one host.
func Run(t *testing.T, newFixture func(t *testing.T) Fixture) {
	f := newFixture(t)
	image := hypervisor.Image{ID: uuid.NewString(), Name: "conformance", SHA256: strings.Repeat("ab", 32)}
	declared, err := f.Driver.Facts(t.Context())
	if err != nil {
		t.Fatalf("facts: %v", err)
	}
	declared = declared.Completed()
	unchanged := f.Foreign(t)
	before := f.Images(t)
	for _, c := range []struct {
		name string
		test func(*suite)
	}{
		{"facts are plausible", facts},
		{"what the facts rule out is refused", undeclared},
		{"a truncated image leaves nothing behind", imageTruncated},
		{"an image with too many bytes leaves nothing behind", imageTooLong},
		{"an error of the image's source is returned", imageSourceFails},
		{"an image for another hypervisor is rejected", imageWrongFormat},
		{"parallel requests upload an image once", imageConcurrent},
		{"an existing image is not opened", imageExists},
		{"two images with the same content are independent", imageTwins},
		{"creating a VM twice returns the same VM", createTwice},
		{"parallel requests create one VM", createConcurrent},
		{"a failed creation leaves nothing behind", createRefused},
		{"the ID of another installation's VM is rejected", createDuplicate},
		{"missing objects are not found, and deleting them succeeds", missing},
		{"starting and stopping is idempotent", startStop},
		{"a VM shuts down within the grace period", stopGracefully},
		{"deleting works in any state and repeatedly", deleteAny},
		{"deleting a VM during its creation leaves no VM or a complete one", deleteWhileCreating},
		{"a cluster node boots", node},
		{"a VM has one of the fixed sizes", fixedSizes},
		{"a PCI device serves one VM at a time", devices},
		{"assigned addresses stay until the VM is deleted", assignedAddresses},
		{"lists have the VMs of all installations and no others", lists},
		{"a VM has its user data, address and console", inside},
		{"the root disk has the requested size, or at least the image's", rootDiskGrows},
		{"a VM has several network interfaces", severalNetworks},
		{"large user data reaches the VM", largeUserData},
		{"a VM can be exported as an image", imageOfVM},
		{"a copy of a VM has its disks, and outlives it", vmCopied},
		{"a VM and its persistent disk come back from their backup", vmArchived},
		{"a resized VM keeps its disks", resize},
		{"a running VM is measured", measured},
		{"the console carries input and output", console},
		{"a VM can be suspended and resumed", suspend},
		{"persistent disks outlive their VMs", disksOutlive},
		{"a disk can be moved to another host with its content", disksMove},
		{"disks can be attached to a running VM", disksWhileRunning},
		{"disks grow with their content, and never shrink", disksGrow},
		{"a copy of a disk is independent of its source", disksCopied},
		{"disks that were created with a VM are deleted with it", disksOfVM},
		{"creating and deleting disks is idempotent", disksIdempotent},
		{"every call ends with its context", contexts},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), caseTimeout)
			defer cancel()
			c.test(&suite{T: t, Fixture: f, ctx: ctx, image: image, declared: declared})
		})
	}
	t.Run("nothing is left behind, and foreign objects are unchanged", func(t *testing.T) {
		s := &suite{T: t, Fixture: f, ctx: t.Context(), image: image, declared: declared}
		s.ok(s.Driver.DeleteImage(s.ctx, image.ID), "delete the image")
		s.ok(s.Driver.DeleteImage(s.ctx, image.ID), "delete the image again")
		vms, err := s.Driver.VMs(s.ctx)
		s.ok(err, "list")
		if len(vms) != 0 {
			s.Errorf("got VMs %+v, want none", vms)
		}
		disks, err := s.Driver.Disks(s.ctx)
		s.ok(err, "list disks")
		if len(disks) != 0 {
			s.Errorf("got disks %+v, want none", disks)
		}
		if n := f.Images(t); n != before {
			s.Errorf("got %d images, want %d as at the start", n, before)
		}
		unchanged(t)
	})
}

// ok ends the case if err is not nil.
func (s *suite) ok(err error, what string) {
	s.Helper()
	if err != nil {
		s.Fatalf("%s: %v", what, err)
	}
}

// code ends the case unless err is a *model.Error with that code.
func (s *suite) code(err error, code model.Code, what string) {
	s.Helper()
	if !errors.Is(err, model.ErrorOf(code)) {
		s.Fatalf("%s: got error %v, want code %s", what, err, code)
	}
}

// notFound ends the case unless err is ErrNotFound.
func (s *suite) notFound(err error, what string) {
	s.Helper()
	if !errors.Is(err, hypervisor.ErrNotFound) {
		s.Fatalf("%s: got error %v, want ErrNotFound", what, err)
	}
}

func (s *suite) ensureImage() {
	s.Helper()
	s.ok(s.Driver.EnsureImage(s.ctx, s.image, s.Open), "ensure the image")
}

// spec returns a small VM with a new ID.
func (s *suite) spec(name string) hypervisor.VMSpec {
	spec := hypervisor.VMSpec{
		Node: !s.declared.Supports(model.CapabilityStandaloneVMs),
		ID:   uuid.NewString(), Name: name, ImageID: s.image.ID, Owner: owner,
		Resources: model.Capacity{MilliCPU: 500, Memory: cmp.Or(s.Memory, 64<<20), Disk: 256 << 20},
		Datastore: s.Datastore,
		Networks:  []model.VMNetwork{s.Network(0)},
		UserData:  []byte("#cloud-config\n# of " + name + "\n"),
		Tags:      map[string]string{"cluster": "demo", "role": "worker"},
	}
	if len(s.declared.Sizes) > 0 {
		setSize(&spec, s.declared.Sizes[0])
	}
	return spec
}

// create creates a VM and deletes it at the end of the case.
func (s *suite) create(spec hypervisor.VMSpec) hypervisor.VM {
	s.Helper()
	s.ensureImage()
	s.cleanUp(spec.ID)
	networks, err := s.addressesOf(s.ctx, s.Driver, spec)
	s.ok(err, "assign addresses to "+spec.Name)
	copy(spec.Networks, networks) // so that the caller sees them
	vm, err := s.Driver.CreateVM(s.ctx, spec)
	s.ok(err, "create "+spec.Name)
	return vm
}

// created returns the state of a new VM.
func (f Fixture) created() hypervisor.PowerState {
	if f.StartsNodes {
		return hypervisor.Running
	}
	return hypervisor.Stopped
}

func (s *suite) cleanUp(id string) {
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), caseTimeout)
		defer cancel()
		if err := s.Driver.DeleteVM(ctx, id); err != nil {
			s.Errorf("clean up %s: %v", id, err)
		}
	})
}

func (s *suite) power(id string, want hypervisor.PowerState) {
	s.Helper()
	vm, err := s.Driver.VM(s.ctx, id)
	s.ok(err, "look up "+id)
	if vm.Power != want {
		s.Fatalf("got VM in state %s, want %s", vm.Power, want)
	}
}

func (s *suite) listed(id string) bool {
	s.Helper()
	vms, err := s.Driver.VMs(s.ctx)
	s.ok(err, "list")
	return slices.ContainsFunc(vms, func(v hypervisor.VM) bool { return v.ID == id })
}

// eventually polls until cond is true, as the contract has no events to wait for.
func (s *suite) eventually(what string, cond func() bool) {
	s.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !cond() {
		select {
		case <-s.ctx.Done():
			s.Fatalf("timed out after %s waiting for %s", caseTimeout, what)
		case <-tick.C:
		}
	}
}

// parallel runs n calls of f in parallel and returns their errors.
func parallel(n int, f func() error) []error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f() })
	}
	wg.Wait()
	return errs
}

func facts(s *suite) {
	f, err := s.Driver.Facts(s.ctx)
	s.ok(err, "facts")
	if f.Hypervisor == "" {
		s.Error("got no name of the hypervisor")
	}
	if c := f.Capacity; c.MilliCPU < 100 || c.Memory < 64<<20 || c.Disk < 64<<20 && needsDatastore(f) {
		s.Errorf("got implausible capacity %+v", c)
	}
	if !slices.Contains(f.Networks, s.Network(0).Network) {
		s.Errorf("got networks %v, want %s among them", f.Networks, s.Network(0).Network)
	}
	checkDeclarations(s, f)
	if !needsDatastore(f) {
		return
	}
	i := slices.IndexFunc(f.Datastores, func(d model.HostDatastore) bool { return d.Name == s.Datastore })
	if i < 0 {
		s.Fatalf("got datastores %+v, want %s among them", f.Datastores, s.Datastore)
	}
	if d := f.Datastores[i]; d.Type == "" || d.Capacity <= 0 || d.Free < 0 || d.Free > d.Capacity {
		s.Errorf("got implausible datastore %+v", d)
	}
	for key, n := range f.Limits {
		if n <= 0 {
			s.Errorf("got limit %s = %d, want a positive number", key, n)
		}
	}
}

func missing(s *suite) {
	id := uuid.NewString()
	_, err := s.Driver.VM(s.ctx, id)
	s.notFound(err, "look up")
	s.notFound(s.Driver.StartVM(s.ctx, id), "start")
	s.notFound(s.Driver.StopVM(s.ctx, id, 0), "stop")
	s.notFound(s.Driver.StopVM(s.ctx, id, 1), "stop with grace")
	_, consoleErr := s.Driver.ConsoleTail(s.ctx, id, 100)
	for c, err := range map[model.Capability]error{
		model.CapabilitySuspend:     s.Driver.SuspendVM(s.ctx, id),
		model.CapabilityImagesOfVMs: s.Driver.ExportVM(s.ctx, id, io.Discard),
		model.CapabilityConsoles:    consoleErr,
		model.CapabilityDisks:       s.Driver.AttachDisk(s.ctx, id, diskAt(s.disk("nowhere"))),
	} {
		if s.declared.Supports(c) {
			s.notFound(err, string(c))
		}
	}
	s.ok(s.Driver.DeleteVM(s.ctx, id), "delete")
	s.ok(s.Driver.DeleteImage(s.ctx, id), "delete image")
	s.ok(s.Driver.DetachDisk(s.ctx, id, id), "detach")
	s.ok(s.Driver.DeleteDisk(s.ctx, id), "delete disk")
}

func contexts(s *suite) {
	s.ensureImage()
	spec := s.spec("late")
	s.cleanUp(spec.ID)
	canceled, cancel := context.WithCancel(s.ctx)
	cancel()
	unknown := hypervisor.Image{ID: uuid.NewString(), SHA256: strings.Repeat("cd", 32)}
	for name, call := range map[string]func(context.Context) error{
		"Facts":       func(ctx context.Context) error { _, err := s.Driver.Facts(ctx); return err },
		"EnsureImage": func(ctx context.Context) error { return s.Driver.EnsureImage(ctx, unknown, s.Open) },
		"DeleteImage": func(ctx context.Context) error { return s.Driver.DeleteImage(ctx, unknown.ID) },
		"CreateVM":    func(ctx context.Context) error { _, err := s.createOn(ctx, s.Driver, spec); return err },
		"VM":          func(ctx context.Context) error { _, err := s.Driver.VM(ctx, spec.ID); return err },
		"VMs":         func(ctx context.Context) error { _, err := s.Driver.VMs(ctx); return err },
		"StartVM":     func(ctx context.Context) error { return s.Driver.StartVM(ctx, spec.ID) },
		"StopVM":      func(ctx context.Context) error { return s.Driver.StopVM(ctx, spec.ID, 5) },
		"DeleteVM":    func(ctx context.Context) error { return s.Driver.DeleteVM(ctx, spec.ID) },
		"ConsoleTail": func(ctx context.Context) error { _, err := s.Driver.ConsoleTail(ctx, spec.ID, 10); return err },
		"SuspendVM":   func(ctx context.Context) error { return s.Driver.SuspendVM(ctx, spec.ID) },
		"CreateDisk":  func(ctx context.Context) error { return s.Driver.CreateDisk(ctx, s.disk("late")) },
		"Disks":       func(ctx context.Context) error { _, err := s.Driver.Disks(ctx); return err },
		"AttachDisk":  func(ctx context.Context) error { return s.Driver.AttachDisk(ctx, spec.ID, diskAt(s.disk("late"))) },
		"DetachDisk":  func(ctx context.Context) error { return s.Driver.DetachDisk(ctx, spec.ID, spec.ID) },
		"DeleteDisk":  func(ctx context.Context) error { return s.Driver.DeleteDisk(ctx, spec.ID) },
	} {
		if !s.declared.Supports(capabilityOf[name]) {
			continue
		}
		start := time.Now()
		if err := call(canceled); !errors.Is(err, context.Canceled) {
			s.Errorf("%s with a canceled context: got error %v, want context.Canceled", name, err)
		}
		if took := time.Since(start); took > 2*time.Second {
			s.Errorf("%s with a canceled context took %s, want at most 2s", name, took)
		}
		expired, cancel := context.WithDeadline(s.ctx, time.Now().Add(-time.Second))
		if err := call(expired); !errors.Is(err, context.DeadlineExceeded) {
			s.Errorf("%s with an expired deadline: got error %v, want context.DeadlineExceeded", name, err)
		}
		cancel()
	}
	if s.listed(spec.ID) {
		s.Error("a call with a canceled context created a VM")
	}
	// A call that is canceled midway must return, and must be safe to retry.
	interrupted := s.spec("interrupted")
	s.cleanUp(interrupted.ID)
	short, cancelShort := context.WithTimeout(s.ctx, 15*time.Millisecond)
	defer cancelShort()
	if _, err := s.createOn(short, s.Driver, interrupted); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		s.Errorf("interrupted create: got error %v, want context.DeadlineExceeded", err)
	}
	vm, err := s.createOn(s.ctx, s.Driver, interrupted)
	s.ok(err, "repeat create")
	if vm.ID != interrupted.ID || vm.Power != s.created() {
		s.Errorf("repeated create: got %+v, want the %s VM", vm, s.created())
	}
	s.ok(s.Driver.StartVM(s.ctx, interrupted.ID), "start after the repeated create")
}

func lists(s *suite) {
	if s.holdsOne() {
		s.Skip("the host has room for one VM")
	}
	a, b := s.spec("of-a"), s.spec("of-b")
	b.Owner, b.Networks = another, []model.VMNetwork{s.Network(1)}
	s.create(a)
	s.create(b)
	// Each installation sees both VMs and their owners.
	for name, d := range map[string]hypervisor.Driver{"Driver": s.Driver, "Other": s.Other} {
		vms, err := d.VMs(s.ctx)
		s.ok(err, "list")
		got := map[string]string{}
		for _, v := range vms {
			got[v.ID] = v.Owner + " " + v.Name + " " + fmt.Sprint(v.Power)
		}
		want := map[string]string{a.ID: owner + " of-a " + string(s.created()), b.ID: another + " of-b " + string(s.created())}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			s.Errorf("%s: got VMs %v, want %v", name, got, want)
		}
	}
	s.ok(s.Other.DeleteVM(s.ctx, b.ID), "delete the VM of the other installation")
	if s.listed(b.ID) || !s.listed(a.ID) {
		s.Error("want only the VM of the other installation to be deleted")
	}
}
