package libvirt

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/process"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	l := newLab(t, 220)
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		remote := l.target()
		remote.Address, remote.Fingerprint = l.Trust(t, l.authority(t)), l.Fingerprint
		return conformance.Fixture{
			Copier: Connector{},
			Echoes: true,
			Driver: open(t, remote), Other: open(t, l.target()),
			Open: payload(l.guest), Network: l.network, Datastore: "default", ExportFormat: formatQCOW2, Foreign: l.foreign,
			Machines: &conformance.Machines{ImageDisk: libvirttest.GuestDisk, Device: func(id string) string { return id }},
			Images:   func(t *testing.T) int { return strings.Count(l.files(t), "pleiad-image-") },
		}
	})
}

// lab is a host, a guest image and the identity of an installation.
type lab struct {
	*libvirttest.Host
	guest  []byte
	ca     *pki.Authority
	client pki.Pair
}

func newLab(t *testing.T, number int) *lab {
	l := &lab{Host: libvirttest.StartHost(t, number), guest: libvirttest.BuildGuest(t)}
	var err error
	l.ca, err = pki.NewAuthority("test", time.Hour, time.Now(), rand.Reader)
	must(t, err)
	l.client = l.issue(t)
	return l
}

func (l *lab) issue(t *testing.T) pki.Pair {
	pair, err := l.ca.Issue(pki.Leaf{CommonName: "pleiad", Client: true}, time.Now(), rand.Reader)
	must(t, err)
	return pair
}

func (l *lab) authority(t *testing.T) string {
	_, authority, err := pki.HostAuthority(l.client)
	must(t, err)
	return string(authority)
}

// target returns the local socket with settings of the form KEY=VALUE. The guest needs emulation.
func (l *lab) target(settings ...string) hypervisor.Target {
	metadata := map[string]string{"accelerator": "emulation"}
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		metadata[key] = value
	}
	return hypervisor.Target{Name: "lab", Address: l.Socket(), Certificate: l.client.Certificate, Key: l.client.Key, Metadata: metadata}
}

func (l *lab) network(i int) model.VMNetwork {
	return model.VMNetwork{Network: "default", MACAddress: fmt.Sprintf("02:00:00:00:ab:%02x", i), IPAddress: fmt.Sprint(l.Address, i), Prefix: 24}
}

// files lists the default pool and the console logs.
func (l *lab) files(t *testing.T) string {
	return l.Shell(t, `find /var -path '*/images/*' -o -path "$1/*" | sort`, consoleDir)
}

// foreign creates a volume with our prefix, and a domain that looks like a clone of one of ours.
// Its check also finds any file that the driver has left behind.
func (l *lab) foreign(t *testing.T) func(*testing.T) {
	clone := machine(uuid.NewString(), typeEmulated, model.Capacity{Memory: 32 << 20}, virtioDisk(rootDevice, "/nowhere", formatRaw))
	clone.Metadata = &libvirtxml.DomainMetadata{XML: toXML(record{ID: uuid.NewString(), Owner: "installation-a"})}
	l.Shell(t, `echo "$1" | virsh define /dev/stdin; virsh vol-create-as default pleiad-disk-of-somebody.qcow2 1M`, toXML(clone))
	look := func(t *testing.T) string {
		return l.files(t) + l.Shell(t, `virsh "list --all; dumpxml $1"`, clone.UUID)
	}
	before := look(t)
	return func(t *testing.T) { equal(t, "the host's content", look(t), before) }
}

// spec uploads the guest as a new image, and returns a VM for it. It deletes both after the test.
func (l *lab) spec(t *testing.T, d *Driver) hypervisor.VMSpec {
	t.Helper()
	spec := hypervisor.VMSpec{
		ID: uuid.NewString(), ImageID: uuid.NewString(), Name: "vm", Owner: "here",
		Resources: model.Capacity{Memory: 32 << 20}, UserData: []byte("#cloud-config\n# booted\n"),
	}
	must(t, d.EnsureImage(t.Context(), hypervisor.Image{ID: spec.ImageID}, payload(l.guest)))
	t.Cleanup(func() {
		must(t, d.DeleteVM(context.Background(), spec.ID))
		must(t, d.DeleteImage(context.Background(), spec.ImageID))
	})
	return spec
}

func create(t *testing.T, d *Driver, spec hypervisor.VMSpec) string {
	t.Helper()
	_, err := d.CreateVM(t.Context(), spec)
	must(t, err)
	return spec.ID
}

// boot starts a VM and returns its console once the guest has printed everything.
func boot(t *testing.T, d *Driver, id string) (console string) {
	t.Helper()
	must(t, d.StartVM(t.Context(), id))
	must(t, process.WaitFor(t.Context(), "the guest", 2*time.Minute, func() (done bool, err error) {
		console, err = d.ConsoleTail(t.Context(), id, 4096)
		return strings.Contains(console, "# booted"), err
	}))
	return console
}

func payload(image []byte) func() (hypervisor.Payload, error) {
	return func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{formatQCOW2: {Reader: bytes.NewReader(image), Size: int64(len(image))}}}, nil
	}
}

func open(t *testing.T, target hypervisor.Target) *Driver {
	t.Helper()
	d, fingerprint, err := Connector{}.Connect(t.Context(), target)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	equal(t, "fingerprint", fingerprint, target.Fingerprint)
	return d.(*Driver)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func contains(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

// fails expects an error with a code, a next action and a text.
func fails(t *testing.T, err error, code model.Code, text string) {
	t.Helper()
	var e *model.Error
	if !errors.As(err, &e) || e.Code != code || e.Action == "" {
		t.Fatalf("got error %v, want code %s and a next action", err, code)
	}
	contains(t, e.Message+" "+e.Action, text)
}
