// Package sim simulates a hypervisor in memory. A test creates a Fleet of hosts, inspects it
// and injects faults. The driver passes the conformance tests of package hypervisor.
//
// The fleet belongs to the test and survives the controllers that the test kills. It reads
// no clock, so a call takes only as long as the fleet's Hook. The hook can also make a call
// fail, either before it has its effect or afterwards, as if the answer was lost. Started
// VMs run the fleet's Agent, which takes the place of the program in the VM.
//
// A host rejects VMs beyond its capacity, which reveals a controller that overcommits it. It also
// refuses whatever its facts say that it cannot do.
//
// Hosts and VMs need a few hundred bytes each, so tests can use 10,000 of them. Everything
// is safe for concurrent use, but Hook and Agent must be set before the fleet is used.
package sim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Call describes a call to a driver.
type Call struct {
	// Host is the name of the host.
	Host string
	// Op is the name of the called method of hypervisor.Driver, or Connect.
	Op string
	// ID is the ID of the VM, image or disk; empty if the call has none.
	ID string
}

// Moment is the time at which the hook runs.
type Moment int

// Moments of a call.
const (
	// Before the call has its effect. An error from the hook prevents the effect.
	Before Moment = iota
	// After the call had its effect. The caller gets an error from the hook instead of the result.
	After
)

// Fleet is a set of hosts.
type Fleet struct {
	// Hook runs before and after each call unless it is nil. It can delay the call until the
	// context ends, and can make it fail.
	Hook func(ctx context.Context, call Call, moment Moment) error
	// Agent runs in a separate goroutine for each started VM unless it is nil. It must return
	// when its context ends, which happens when the VM stops.
	Agent func(ctx context.Context, host string, spec hypervisor.VMSpec)
	// Load returns what a running VM uses. If it is nil, VMs use half of their resources.
	Load func(hypervisor.VMSpec) hypervisor.Usage
	// LongTasks makes CreateVM record the task "create-ID" before it runs the hook.
	LongTasks bool
	// TrialCost is that of the description.
	TrialCost string

	mu     sync.RWMutex
	hosts  map[string]*Host
	agents sync.WaitGroup

	sharedMu sync.Mutex
	shared   map[string]*disk // the disks on shared datastores
}

var _ hypervisor.Connector = (*Fleet)(nil)

// New returns an empty fleet.
func New() *Fleet { return &Fleet{hosts: map[string]*Host{}, shared: map[string]*disk{}} }

// Close stops all agents and waits for them. It does not change the VMs. No VM may be started afterwards.
func (f *Fleet) Close() {
	f.mu.RLock()
	for _, h := range f.hosts {
		h.mu.Lock()
		for _, v := range h.vms {
			v.endAgent()
		}
		h.mu.Unlock()
	}
	f.mu.RUnlock()
	f.agents.Wait()
}

// AddHost adds a host with the address sim:NAME. It replaces a host with the same name. Hosts
// see each other's persistent disks on datastores with the same SharedID.
func (f *Fleet) AddHost(name string, facts model.HostFacts) *Host {
	h := &Host{Name: name, fleet: f, facts: facts.Completed(), mu: new(sync.Mutex), networks: map[string]hypervisor.NetworkSpec{}}
	h.provider.host = h
	if slices.ContainsFunc(facts.Datastores, func(d model.HostDatastore) bool { return d.SharedID != "" }) {
		h.mu = &f.sharedMu
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts[name] = h
	return h
}

// Host returns the host with a name, or nil.
func (f *Fleet) Host(name string) *Host {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.hosts[name]
}

// Fingerprint returns the SHA-256 of a host's simulated certificate.
func Fingerprint(name string) string {
	sum := sha256.Sum256([]byte("sim:" + name))
	return hex.EncodeToString(sum[:])
}

// Describe implements hypervisor.Connector. Hosts accept every image format and check the
// password each time.
func (f *Fleet) Describe() hypervisor.Description {
	return hypervisor.Description{Default: true, TrialCost: f.TrialCost}
}

// Connect implements hypervisor.Connector. The address is sim:NAME or NAME.
func (f *Fleet) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	name := strings.TrimPrefix(t.Address, "sim:")
	h := f.Host(name)
	if h == nil {
		return nil, "", unreachable(name)
	}
	d := &driver{host: h, addresser: addresser{&h.provider}}
	err := d.host.call(ctx, "Connect", "", func() error {
		if t.Fingerprint != "" && !strings.EqualFold(t.Fingerprint, Fingerprint(name)) {
			return model.Errorf(model.CodeHostCertificate, "host %s presented an unexpected certificate", name)
		}
		if h.password != "" && h.password != t.Password {
			return model.Errorf(model.CodeHostUnauthorized, "host %s rejected the password", name)
		}
		return nil
	})
	if err != nil {
		return nil, "", err
	}
	return d, Fingerprint(name), nil
}

func unreachable(host string) error {
	return model.Errorf(model.CodeHostUnreachable, "host %s does not answer", host).With("address", host)
}

// DefaultFacts returns the facts of a host with one network "vmnet" and one datastore
// "default". Memory and disk are in bytes.
func DefaultFacts(cpus, memory, disk int64) model.HostFacts {
	return model.HostFacts{
		Hypervisor: "sim 1", Architecture: "x86_64",
		Capacity:   model.Capacity{MilliCPU: cpus * 1000, Memory: memory, Disk: disk},
		Networks:   []string{"vmnet"},
		Datastores: []model.HostDatastore{{Name: "default", Type: "sim", Capacity: disk, Free: disk}},
	}
}

// Host is a host of a fleet. Its methods let tests inspect and change it without the
// controller's knowledge. They do not run the Hook.
type Host struct {
	Name  string
	fleet *Fleet

	mu        *sync.Mutex // the same for all hosts with shared datastores
	facts     model.HostFacts
	password  string
	down      bool
	used      model.Capacity
	images    map[string]bool
	networks  map[string]hypervisor.NetworkSpec
	uploading map[string]chan struct{}
	vms       map[string]*vm
	disks     map[string]*disk // on local datastores
	foreign   []string

	provider
}

type vm struct {
	spec    hypervisor.VMSpec
	power   hypervisor.PowerState
	booted  time.Time
	boots   int    // how many times it has started with its own disks
	data    string // what its guest has written to them
	stalled string // why the host has paused it
	console string
	disc    string             // the disc in its drive
	cancel  context.CancelFunc // stops the agent; nil if none is running
	ended   chan struct{}      // closed when the agent has returned
}

// disk is a persistent disk.
type disk struct {
	spec     hypervisor.DiskSpec
	at       map[string]string // the path in each VM, by VM ID
	sharedID string            // of its datastore
	seen     int               // how many times a VM has started with it
	data     string            // what a guest has written to it
}

// SetPassword makes the host require a password for new sessions.
func (h *Host) SetPassword(password string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.password = password
}

// SetDown disconnects the host from the network, or reconnects it. Its VMs keep running.
func (h *Host) SetDown(down bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.down = down
}

// Crash simulates a power failure: it stops all VMs and disconnects the host from the network.
func (h *Host) Crash() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.down = true
	for _, v := range h.vms {
		v.powerOff()
	}
}

// PowerOff stops a VM, and reports whether the VM exists.
func (h *Host) PowerOff(id string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	v, ok := h.vms[id]
	if ok {
		v.powerOff()
	}
	return ok
}

// SetPower changes what the host reports about a VM, without starting or stopping its agent.
func (h *Host) SetPower(id string, power hypervisor.PowerState, booted time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.vms[id].power, h.vms[id].booted = power, booted
}

// Stall pauses a VM as a host does after an I/O error.
func (h *Host) Stall(id, why string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.vms[id].power, h.vms[id].stalled = hypervisor.Other, why
}

// Remove deletes a VM, and reports whether the VM existed.
func (h *Host) Remove(id string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, ok := h.vms[id]
	h.remove(id)
	return ok
}

// Has reports whether the host has a VM.
func (h *Host) Has(id string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.vms[id] != nil
}

// Boot returns a number that changes whenever a VM starts on a host, or 0 if the VM does not run there.
func (f *Fleet) Boot(host, id string) int {
	h := f.Host(host)
	h.mu.Lock()
	defer h.mu.Unlock()
	if v := h.vms[id]; v != nil && v.power == hypervisor.Running {
		return v.boots
	}
	return 0
}

// Specs returns the specs of all our VMs in no particular order.
func (h *Host) Specs() []hypervisor.VMSpec {
	h.mu.Lock()
	defer h.mu.Unlock()
	specs := make([]hypervisor.VMSpec, 0, len(h.vms))
	for _, v := range h.vms {
		specs = append(specs, v.spec)
	}
	return specs
}

// DiskIDs returns the sorted IDs of the persistent disks.
func (h *Host) DiskIDs() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Sorted(maps.Keys(h.visibleDisks()))
}

// Used returns the capacity that VMs and disks use.
func (h *Host) Used() model.Capacity {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.used
}

// Images returns the sorted IDs of the host's images.
func (h *Host) Images() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	ids := make([]string, 0, len(h.images))
	for id := range h.images {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// AddForeign adds a VM that is not ours. Drivers neither list nor change it.
func (h *Host) AddForeign(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.foreign = append(h.foreign, name)
}

// Foreign returns the names of the VMs that are not ours.
func (h *Host) Foreign() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.foreign)
}

// WriteConsole appends to a VM's console output, for use by an Agent.
func (h *Host) WriteConsole(id, text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if v, ok := h.vms[id]; ok {
		v.print(text)
	}
}

// remove must be called with the lock held.
func (h *Host) remove(id string) {
	delete(h.assigned, id)
	v, ok := h.vms[id]
	if !ok {
		return
	}
	v.powerOff()
	h.used = h.used.Sub(sizeOf(v.spec))
	delete(h.vms, id)
	for _, d := range h.visibleDisks() {
		delete(d.at, id)
	}
}

// The methods of vm must be called with the host's lock held.

// sizeOf returns the capacity that a VM uses, including its own disks.
func sizeOf(spec hypervisor.VMSpec) model.Capacity {
	c := spec.Resources
	for _, d := range spec.Disks {
		c.Disk += d.Size
	}
	return c
}

func (v *vm) powerOff() {
	v.power = hypervisor.Stopped
	v.endAgent()
}

func (v *vm) endAgent() {
	if v.cancel != nil {
		v.cancel()
		v.cancel = nil
	}
}

// consoleKept is the number of bytes that a console remembers.
const consoleKept = 16 << 10

func (v *vm) print(text string) {
	v.console += text
	v.console = v.console[max(0, len(v.console)-consoleKept):]
}

func (v *vm) view() hypervisor.VM {
	view := hypervisor.VM{ID: v.spec.ID, Name: v.spec.Name, Owner: v.spec.Owner, Power: v.power, Booted: v.booted}
	view.CPUs, view.Memory = (v.spec.Resources.MilliCPU+999)/1000, v.spec.Resources.Memory
	if v.power == hypervisor.Other && v.stalled != "" {
		view.Stalled = v.stalled
	} else if v.power == hypervisor.Other {
		view.Owner = "" // the tags of an inaccessible VM cannot be read
	}
	for _, n := range v.spec.Networks {
		if n.IPAddress != "" {
			view.Addresses = append(view.Addresses, n.IPAddress)
		}
	}
	return view
}
