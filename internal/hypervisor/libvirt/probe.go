package libvirt

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/model"
)

// acceleration says how the host runs new VMs.
type acceleration struct {
	domainType string
	note       string // why they are emulated
}

func emulated(reason string) acceleration {
	return acceleration{typeEmulated, "VMs run in software emulation, which is many times slower than KVM: " + reason}
}

// offers reports whether the host advertises a type of domain.
func offers(caps libvirtxml.Caps, domainType string) bool {
	return slices.ContainsFunc(caps.Guests, func(g libvirtxml.CapsGuest) bool {
		return g.Arch.Name == architecture &&
			slices.ContainsFunc(g.Arch.Domains, func(d libvirtxml.CapsGuestDomain) bool { return d.Type == domainType })
	})
}

// knownAcceleration returns the acceleration if it takes no probe to decide.
func knownAcceleration(setting string, caps libvirtxml.Caps) (acceleration, bool) {
	switch {
	case domainTypes[setting] == typeKVM:
		return acceleration{domainType: typeKVM}, true
	case domainTypes[setting] == typeEmulated:
		return emulated("the host has the setting accelerator=emulation"), true
	case !offers(caps, typeKVM):
		return emulated("libvirt does not offer KVM"), true
	}
	return acceleration{}, false
}

// acceleration decides how to run VMs. If that takes a probe, it waits until ctx ends.
func (r *request) acceleration(ctx context.Context) (acceleration, error) {
	d := r.driver
	caps, err := parse[libvirtxml.Caps](r.ConnectGetCapabilities())
	if known, ok := knownAcceleration(d.settings.accelerator, caps); ok || err != nil {
		return known, err
	}
	return d.kvm.await(ctx, func(ctx context.Context) (result acceleration, err error) {
		err = d.call(ctx, "run a test VM", changeTimeout, func(r *request) error {
			result, err = probeKVM(r)
			return err
		})
		return result, err
	})
}

// prober runs one probe at a time and remembers the first result. The probe runs in the
// background, because it can take longer than a health check may wait.
type prober struct {
	mu      sync.Mutex
	last    *probe
	stopped bool
}

type probe struct {
	cancel context.CancelFunc
	done   chan struct{}
	result acceleration
	err    error
}

func (p *prober) await(ctx context.Context, run func(context.Context) (acceleration, error)) (acceleration, error) {
	current := p.start(run)
	select {
	case <-current.done:
		return current.result, current.err
	case <-ctx.Done():
		return acceleration{}, context.Cause(ctx)
	}
}

// start returns the last probe, or starts another if that one failed.
func (p *prober) start(run func(context.Context) (acceleration, error)) *probe {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last != nil && p.last.err == nil {
		return p.last
	}
	ctx, cancel := context.WithCancel(context.Background())
	if p.stopped {
		cancel()
	}
	next := &probe{cancel: cancel, done: make(chan struct{})}
	p.last = next
	go func() {
		defer close(next.done)
		defer cancel()
		result, err := run(ctx)
		p.mu.Lock()
		defer p.mu.Unlock()
		next.result, next.err = result, err
	}()
	return next
}

func (p *prober) stop() {
	p.mu.Lock()
	last := p.last
	p.stopped = true
	p.mu.Unlock()
	if last != nil {
		last.cancel()
		<-last.done
	}
}

// probeKVM finds out whether KVM works. Inside some VMs it is advertised, but fails to start
// guests or interprets their kernels one instruction at a time.
func probeKVM(r *request) (acceleration, error) {
	failure := runTestVM(r, typeKVM)
	if failure == nil {
		return acceleration{domainType: typeKVM}, nil
	}
	if !errors.As(failure, new(guestError)) {
		return acceleration{}, failure
	}
	// KVM is to blame only if the same VM works without it.
	if runTestVM(r, typeEmulated) != nil {
		return acceleration{}, r.errorf("cannot run a test VM: %v", failure).WithAction("see /var/log/libvirt/qemu on the host")
	}
	return emulated("a test VM failed with KVM: " + failure.Error()), nil
}

// guestError means that the test VM did not start or did not finish.
type guestError struct{ error }

// testProgram is a boot sector that counts down and then copies itself to the second sector.
var testProgram = []byte{
	0x66, 0xb9, 0, 0, 0, 4, // mov ecx, 1<<26
	0x66, 0x49, // dec ecx
	0x75, 0xfc, // jnz back to dec
	0x8e, 0xc1, // mov es, cx
	0xbb, 0x00, 0x7c, // mov bx, 0x7c00: the address of this program
	0xb8, 0x01, 0x03, // mov ax, 0x0301: write one sector
	0xb1, 0x02, // mov cl, 2: the sector's number
	0xb6, 0x00, // mov dh, 0: head 0 of the boot disk
	0xcd, 0x13, // int 0x13
	0xf4,       // hlt
	0xeb, 0xfd, // jmp back to hlt
}

const (
	sectorSize = 512
	// testBudget is several times what the test VM needs even in emulation. It counts CPU time,
	// so that a busy host does not fail the test.
	testBudget = 4 * time.Second
)

func runTestVM(r *request, domainType string) (err error) {
	p, err := r.pool("")
	if err != nil {
		return err
	}
	content := make([]byte, 1<<20) // the BIOS needs at least one cylinder
	copy(content, testProgram)
	copy(content[sectorSize-2:], "\x55\xaa")
	name, err := newProbeVolume(r)
	if err != nil {
		return err
	}
	disk, err := r.store(p, name, bytes.NewReader(content))
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, r.deleteVolume(disk.StorageVol)) }()
	doc := machine(name.id, domainType, model.Capacity{Memory: 32 << 20}, virtioDisk(rootDevice, disk.Key, formatRaw))
	// The daemon destroys the VM itself if our connection ends.
	ref, err := r.DomainCreateXML(toXML(doc), rpc.DomainStartAutodestroy)
	if isAnswer(err) {
		return guestError{err}
	}
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, ignoreNotFound(r.DomainDestroy(ref))) }()
	return r.poll(func() (bool, error) {
		state, _, _, _, used, err := r.DomainGetInfo(ref)
		if ignoreNotFound(err) != nil {
			return true, err
		}
		written, err := r.read(disk.StorageVol, sectorSize, sectorSize)
		switch {
		case err != nil || bytes.HasPrefix(written, testProgram):
			return true, err
		case rpc.DomainState(state) != rpc.DomainRunning:
			return true, guestError{errors.New("it crashed")}
		case time.Duration(used) > testBudget:
			return true, guestError{fmt.Errorf("it did not finish within %s of CPU time", testBudget)}
		}
		return false, nil
	})
}

// newProbeVolume returns a name for a test VM's disk, and deletes the disks of interrupted
// probes. The time in their IDs tells them from those that another replica is using.
func newProbeVolume(r *request) (volumeName, error) {
	volumes, err := r.volumes(ofProbe, acceptStale)
	err = ignoreStoppedPool(err)
	for _, v := range volumes {
		if id, _ := uuid.Parse(v.id); time.Since(time.Unix(id.Time().UnixTime())) > 2*changeTimeout {
			err = errors.Join(err, r.deleteVolume(v.StorageVol))
		}
	}
	return probeVolume(r), err
}

func probeVolume(r *request) volumeName {
	return r.nameFor(ofProbe, uuid.Must(uuid.NewV7()).String(), "img")
}
