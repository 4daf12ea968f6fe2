package vsphere

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

// guests prints what the conformance suite expects of a guest.
type guests struct{}

func (guests) PowerOff(vspheretest.VM) error    { return nil }
func (guests) Suspend(vspheretest.VM) error     { return nil }
func (guests) ChangeDisks(vspheretest.VM) error { return nil }
func (guests) Destroy(vspheretest.VM) error     { return nil }

func (guests) PowerOn(vm vspheretest.VM) (addresses []string, err error) {
	if vm.GuestInfo[forkVariable] == isParent {
		return nil, nil
	}
	var meta struct {
		Environment map[string]string
		Network     struct {
			Ethernets map[string]struct {
				Match     struct{ MACAddress string }
				Addresses []netip.Prefix
			}
		}
	}
	if err := json.Unmarshal(vm.MetaData, &meta); err != nil {
		return nil, err
	}
	out := fmt.Appendf(nil, "%s\nGREETING %s\nroot disk has %d MiB\n", vm.UserData, meta.Environment["GREETING"], vm.Disks[0].Size>>20)
	for _, nic := range vm.NICs {
		out = fmt.Appendf(out, "nic %s\n", nic.MAC)
		for _, e := range meta.Network.Ethernets {
			if e.Match.MACAddress == nic.MAC {
				addresses = append(addresses, e.Addresses[0].Addr().String())
			}
		}
	}
	for _, disk := range vm.Disks[1:] {
		f, err := os.OpenFile(disk.File, os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		boots, at := []byte{0}, min(disk.Size, 64<<20)-1 // the last byte, before the disk grew
		_, readErr := f.ReadAt(boots, at)
		_, writeErr := f.WriteAt([]byte{boots[0] + 1}, at)
		if err := errors.Join(readErr, writeErr, f.Close()); err != nil {
			return nil, err
		}
		out = fmt.Appendf(out, "disk %s seen %d times before\n", disk.UUID, boots[0])
	}
	return addresses, os.WriteFile(vm.Console, out, 0o600)
}

// lab is a simulated server and the helpers of one test.
type lab struct {
	testing.TB
	*vspheretest.Server
	ctx       context.Context
	connector *Connector
	image     hypervisor.Image
}

func startLab(t testing.TB, o vspheretest.Options) *lab {
	t.Helper()
	s, err := vspheretest.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return newLab(t, s)
}

func newLab(t testing.TB, s *vspheretest.Server) *lab {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	t.Cleanup(cancel)
	return &lab{t, s, ctx, &Connector{}, hypervisor.Image{ID: uuid.NewString(), Name: "tiny", Node: true}}
}

// run runs a subtest on the same server, and checks that it leaves nothing behind.
func (l *lab) run(name string, test func(*lab)) {
	l.TB.(*testing.T).Run(name, func(t *testing.T) {
		sub, before := newLab(t, l.Server), l.Leftovers()
		t.Cleanup(func() { sub.equal("leftovers", l.Leftovers(), before) })
		test(sub)
	})
}

func onBoth(t *testing.T, o vspheretest.Options, test func(l *lab, vCenter bool)) {
	for _, name := range []string{"vCenter", "ESXi"} {
		o.ESXi = name == "ESXi"
		t.Run(name, func(t *testing.T) { test(startLab(t, o), !o.ESXi) })
	}
}

func (l *lab) ok(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// must returns the value of a call that cannot fail in a passing test.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (l *lab) equal(what string, got, want any) {
	l.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		l.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// refused checks an error's code, and texts in its message or action.
func (l *lab) refused(err error, code model.Code, texts ...string) {
	l.Helper()
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != code || e.Action == "" {
		l.Fatalf("got error %#v, want code %s and an action", err, code)
	}
	for _, text := range texts {
		if !strings.Contains(e.Message+" "+e.Action, text) {
			l.Errorf("got error %q with action %q, want it to contain %q", e.Message, e.Action, text)
		}
	}
}

// target returns the server with settings such as "clone=full".
func (l *lab) target(settings ...string) hypervisor.Target {
	t := l.Target()
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		t.Metadata[key] = value
	}
	return t
}

func (l *lab) tryConnect(t hypervisor.Target) (*Driver, error) {
	d, _, err := l.connector.Connect(l.ctx, t)
	if err != nil {
		return nil, err
	}
	l.Cleanup(func() { d.Close() })
	return d.(*Driver), nil
}

func (l *lab) connect(settings ...string) *Driver {
	l.Helper()
	d, err := l.tryConnect(l.target(settings...))
	l.ok(err)
	return d
}

func payload(format string, data []byte) func() (hypervisor.Payload, error) {
	return func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{format: {Reader: bytes.NewReader(data), Size: int64(len(data))}}}, nil
	}
}

var tinyOVA = payload(partOVA, vspheretest.OVA(true))

func network(i int) model.VMNetwork {
	return model.VMNetwork{Network: vspheretest.Network, MACAddress: fmt.Sprintf("02:50:64:40:00:%02x", i+1), IPAddress: fmt.Sprintf("100.64.0.%d", i+1), Prefix: 24}
}

// ready returns a driver whose host has the image until the test ends.
func (l *lab) ready(settings ...string) *Driver {
	l.Helper()
	d := l.connect(settings...)
	l.ok(d.EnsureImage(l.ctx, l.image, tinyOVA))
	l.Cleanup(func() { l.ok(d.DeleteImage(l.ctx, l.image.ID)) })
	return d
}

func (l *lab) spec(name string) hypervisor.VMSpec {
	return hypervisor.VMSpec{
		ID: must(uuid.NewV7()).String(), Name: name, ImageID: l.image.ID, Owner: "us", Datastore: vspheretest.Datastore,
		Resources: model.Capacity{MilliCPU: 1500, Memory: 1<<30 - 3<<20}, Networks: []model.VMNetwork{network(0)}, UserData: []byte("#cloud-config\n"),
	}
}

// node returns a VM that needs folders and tags.
func (l *lab) node(name string) hypervisor.VMSpec {
	spec := l.spec(name)
	spec.Tenant, spec.Project, spec.Cluster = "acme", "shop", "prod"
	return spec
}

func (l *lab) tryCreate(d *Driver, spec hypervisor.VMSpec) error {
	_, err := d.CreateVM(l.ctx, spec)
	return err
}

// create creates a VM that exists until the test ends.
func (l *lab) create(d *Driver, spec hypervisor.VMSpec) vspheretest.VM {
	l.Helper()
	l.Cleanup(func() { l.ok(d.DeleteVM(l.ctx, spec.ID)) })
	l.ok(l.tryCreate(d, spec))
	return must(l.Describe(spec.ID))
}

func newDisk() hypervisor.DiskSpec {
	return hypervisor.DiskSpec{ID: uuid.NewString(), Size: 1 << 20, Datastore: vspheretest.Datastore, Owner: "us"}
}

// createDisk creates a disk that exists until the test ends.
func (l *lab) createDisk(d *Driver) hypervisor.DiskAt {
	l.Helper()
	spec := newDisk()
	l.ok(d.CreateDisk(l.ctx, spec))
	l.Cleanup(func() { l.ok(d.DeleteDisk(l.ctx, spec.ID)) })
	return hypervisor.DiskAt{DiskSpec: spec}
}

// count returns a function that counts the calls of a method from now on.
func (l *lab) count(method string) func() int {
	before := l.Calls(method)
	return func() int { return l.Calls(method) - before }
}

func (l *lab) waitFor(what string, condition func() bool) {
	l.Helper()
	if poll(l.ctx, func() (bool, error) { return condition(), nil }) != nil {
		l.Fatalf("timed out waiting for %s", what)
	}
}

// set changes a field of the simulator's first object of a type until the test ends.
func set[T mo.Reference, V any](l *lab, field func(T) *V, value V) {
	l.Edit(func(objects *simulator.Registry) {
		p := field(vspheretest.All[T](objects)[0])
		old := *p
		*p = value
		l.Cleanup(func() { l.Edit(func(*simulator.Registry) { *p = old }) })
	})
}

func (l *lab) turnOffDRS() {
	set(l, func(c *simulator.ClusterComputeResource) *bool {
		return c.ConfigurationEx.(*types.ClusterConfigInfoEx).DrsConfig.Enabled
	}, false)
}

func (l *lab) fill(datastore string) (empty func()) {
	l.SetFree(datastore, 0)
	return func() { l.SetFree(datastore, 1<<40) }
}

// having returns the leftovers that match a regular expression.
func (l *lab) having(pattern string) []string {
	re := regexp.MustCompile(pattern)
	return slices.DeleteFunc(l.Leftovers(), func(line string) bool { return !re.MatchString(line) })
}

// createForeign creates a VM with a disk and a NIC as an administrator would.
func (l *lab) createForeign(d *Driver, folder reference, name string, options ...types.BaseOptionValue) (id string) {
	l.Helper()
	config := must(d.emptyVM(mark{ID: uuid.NewString()}, must(must(d.recent(l.ctx)).datastore("")), vspheretest.ImageDisk))
	hw := hardware{}
	hw.addNIC(&types.VirtualEthernetCardNetworkBackingInfo{VirtualDeviceDeviceBackingInfo: types.VirtualDeviceDeviceBackingInfo{DeviceName: vspheretest.Network}}, "00:50:56:00:00:01")
	config.Name, config.ExtraConfig, config.DeviceChange = name, options, append(config.DeviceChange, hw.changes...)
	l.ok(d.run(l.ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewFolder(d.vim, folder).CreateVM(ctx, config, object.NewResourcePool(d.vim, d.pool.ref), nil)
	}))
	return config.InstanceUuid
}

func TestConformance(t *testing.T) {
	onBoth(t, vspheretest.Options{Machines: 2, Guests: guests{}}, func(l *lab, _ bool) {
		vspheretest.AddDevices(l.Server, 2)
		conformance.Run(l.TB.(*testing.T), func(t *testing.T) conformance.Fixture {
			d := l.connect()
			return conformance.Fixture{
				Copier: &Connector{},
				Driver: d, Other: newLab(t, l.Server).connect(), Open: tinyOVA, Network: network,
				Datastore: vspheretest.Datastore, ExportFormat: partVMDK,
				Machines: &conformance.Machines{ImageDisk: vspheretest.ImageDisk, Device: func(id string) string { return id }},
				Images:   func(*testing.T) int { return len(l.having("^vm .*/image-")) },
				Foreign: func(*testing.T) func(*testing.T) {
					// An administrator's copy of one of our VMs has our mark, but another UUID.
					id := l.createForeign(d, d.folder.ref, "copy", mark{ID: uuid.NewString(), Host: d.key(), Ready: true}.options()...)
					before := l.Leftovers()
					return func(t *testing.T) {
						l := newLab(t, l.Server)
						l.equal("inventory", l.Leftovers(), before)
						l.ok(d.DeleteVM(l.ctx, id))
						l.equal("inventory after deleting a foreign VM", l.Leftovers(), before)
					}
				},
			}
		})
	})
}
