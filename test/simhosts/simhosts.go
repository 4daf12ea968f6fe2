// Package simhosts provides simulated hosts over HTTP, so that servers in other processes
// can share them and the hosts outlive those servers. Handler serves a fleet, and Connector
// is the driver that the servers use. Both are safe for concurrent use.
package simhosts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// hostCall is a driver call that a server sends to the simulated hosts.
type hostCall struct {
	Op, Host, ID string
	Target       hypervisor.Target
	Spec         hypervisor.VMSpec
	Image        hypervisor.Image
	Disk         hypervisor.DiskAt
	Text         string            // content of a disk
	Parts        map[string][]byte // parts of an image; nil to ask whether the host needs them
	Number       int
}

// hostAnswer is the answer to a hostCall.
type hostAnswer struct {
	Fingerprint, Text string
	Facts             model.HostFacts
	VM                hypervisor.VM
	VMs               []hypervisor.VM
	Disks             []hypervisor.Disk
	NeedsImage        bool
	File              []byte
	Error             *model.Error
	NotFound          bool
	Failure           string // any other error
}

// Handler serves the calls of Connectors with a fleet.
func Handler(fleet *sim.Fleet) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var c hostCall
		if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		a, err := c.do(r.Context(), fleet)
		if known, ok := errors.AsType[*model.Error](err); ok {
			a.Error = known
		} else if errors.Is(err, hypervisor.ErrNotFound) {
			a.NotFound = true
		} else if err != nil {
			a.Failure = err.Error()
		}
		_ = json.NewEncoder(w).Encode(a) // fails only if the client has disconnected
	})
}

var errNeedsImage = errors.New("the host needs the image")

func (c hostCall) do(ctx context.Context, fleet *sim.Fleet) (a hostAnswer, err error) {
	d, fingerprint, err := fleet.Connect(ctx, c.Target)
	a.Fingerprint = fingerprint
	if err != nil || c.Op == "Connect" {
		return a, err
	}
	switch c.Op {
	case "Facts":
		a.Facts, err = d.Facts(ctx)
	case "EnsureImage":
		err = d.EnsureImage(ctx, c.Image, func() (hypervisor.Payload, error) {
			if c.Parts == nil {
				return hypervisor.Payload{}, errNeedsImage
			}
			p := hypervisor.Payload{Parts: map[string]hypervisor.Part{}}
			for name, b := range c.Parts {
				p.Parts[name] = hypervisor.Part{Reader: bytes.NewReader(b), Size: int64(len(b))}
			}
			return p, nil
		})
		if a.NeedsImage = errors.Is(err, errNeedsImage); a.NeedsImage {
			err = nil
		}
	case "DeleteImage":
		err = d.DeleteImage(ctx, c.ID)
	case "CreateVM":
		a.VM, err = d.CreateVM(ctx, c.Spec)
	case "VM":
		a.VM, err = d.VM(ctx, c.ID)
	case "VMs":
		a.VMs, err = d.VMs(ctx)
	case "StartVM":
		err = d.StartVM(ctx, c.ID)
	case "ResizeVM":
		err = d.ResizeVM(ctx, c.ID, c.Spec.Resources)
	case "SuspendVM":
		err = d.SuspendVM(ctx, c.ID)
	case "StopVM":
		err = d.StopVM(ctx, c.ID, c.Number)
	case "DeleteVM":
		err = d.DeleteVM(ctx, c.ID)
	case "CreateDisk":
		err = d.CreateDisk(ctx, c.Disk.DiskSpec)
	case "GrowDisk":
		err = d.GrowDisk(ctx, c.ID, c.Disk.Size)
	case "Disks":
		a.Disks, err = d.Disks(ctx)
	case "AttachDisk":
		err = d.AttachDisk(ctx, c.ID, c.Disk)
	case "DetachDisk":
		err = d.DetachDisk(ctx, c.ID, c.Disk.ID)
	case "ExportVM":
		var b bytes.Buffer
		err = d.ExportVM(ctx, c.ID, &b)
		a.File = b.Bytes()
	case "ExportDisk":
		var b bytes.Buffer
		err = d.ExportDisk(ctx, c.ID, &b)
		a.Text = b.String()
	case "ImportDisk":
		err = d.ImportDisk(ctx, c.Disk.DiskSpec, strings.NewReader(c.Text))
	case "DeleteDisk":
		err = d.DeleteDisk(ctx, c.ID)
	case "ConsoleTail":
		a.Text, err = d.ConsoleTail(ctx, c.ID, c.Number)
	default:
		err = fmt.Errorf("unknown operation %q", c.Op)
	}
	return a, err
}

// Connector connects to the hosts of the Handler at a URL.
type Connector struct{ URL string }

var _ hypervisor.Connector = Connector{}

// client keeps many idle connections, because a server makes many parallel calls to one address.
var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}

// hostTimeout limits each request to a host.
const hostTimeout = 3 * time.Second

func (r Connector) call(ctx context.Context, c hostCall) (a hostAnswer, err error) {
	body, err := json.Marshal(c)
	if err != nil {
		return a, err
	}
	limited, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	q, err := http.NewRequestWithContext(limited, http.MethodPost, r.URL, bytes.NewReader(body))
	if err != nil {
		return a, err
	}
	response, err := client.Do(q)
	if err == nil {
		err = errors.Join(json.NewDecoder(response.Body).Decode(&a), response.Body.Close())
	}
	switch {
	case ctx.Err() != nil:
		return a, ctx.Err()
	case err != nil:
		return a, model.Errorf(model.CodeHostUnreachable, "host %s does not answer: %v", c.Target.Address, err)
	case a.Error != nil:
		return a, a.Error
	case a.NotFound:
		return a, hypervisor.ErrNotFound
	case a.Failure != "":
		return a, errors.New(a.Failure)
	}
	return a, nil
}

// Describe implements hypervisor.Connector.
func (r Connector) Describe() hypervisor.Description { return (*sim.Fleet)(nil).Describe() }

// Connect implements hypervisor.Connector.
func (r Connector) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	t.Certificate, t.Key = nil, nil
	a, err := r.call(ctx, hostCall{Op: "Connect", Target: t})
	if err != nil {
		return nil, "", err
	}
	return remoteHost{r, t}, a.Fingerprint, nil
}

// remoteHost is a session with one host.
type remoteHost struct {
	remote Connector
	target hypervisor.Target
}

var _ hypervisor.Driver = remoteHost{}

func (h remoteHost) call(ctx context.Context, c hostCall) (hostAnswer, error) {
	c.Target = h.target
	return h.remote.call(ctx, c)
}

func (h remoteHost) Close() error { return nil }

func (h remoteHost) Facts(ctx context.Context) (model.HostFacts, error) {
	a, err := h.call(ctx, hostCall{Op: "Facts"})
	return a.Facts, err
}

func (h remoteHost) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	a, err := h.call(ctx, hostCall{Op: "EnsureImage", Image: image})
	if err != nil || !a.NeedsImage {
		return err
	}
	p, err := open()
	if err != nil {
		return err
	}
	parts := map[string][]byte{}
	for name, part := range p.Parts {
		b, rerr := io.ReadAll(part.Reader)
		parts[name], err = b, errors.Join(err, rerr)
	}
	if p.Close != nil {
		err = errors.Join(err, p.Close())
	}
	if err != nil {
		return err
	}
	_, err = h.call(ctx, hostCall{Op: "EnsureImage", Image: image, Parts: parts})
	return err
}

func (h remoteHost) DeleteImage(ctx context.Context, id string) error {
	_, err := h.call(ctx, hostCall{Op: "DeleteImage", ID: id})
	return err
}

func (h remoteHost) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	a, err := h.call(ctx, hostCall{Op: "CreateVM", Spec: spec})
	return a.VM, err
}

func (h remoteHost) VM(ctx context.Context, id string) (hypervisor.VM, error) {
	a, err := h.call(ctx, hostCall{Op: "VM", ID: id})
	return a.VM, err
}

func (h remoteHost) VMs(ctx context.Context) ([]hypervisor.VM, error) {
	a, err := h.call(ctx, hostCall{Op: "VMs"})
	return a.VMs, err
}

func (h remoteHost) StartVM(ctx context.Context, id string) error {
	_, err := h.call(ctx, hostCall{Op: "StartVM", ID: id})
	return err
}

func (h remoteHost) ResizeVM(ctx context.Context, id string, resources model.Capacity) error {
	_, err := h.call(ctx, hostCall{Op: "ResizeVM", ID: id, Spec: hypervisor.VMSpec{Resources: resources}})
	return err
}

func (h remoteHost) SuspendVM(ctx context.Context, id string) error {
	_, err := h.call(ctx, hostCall{Op: "SuspendVM", ID: id})
	return err
}

func (h remoteHost) StopVM(ctx context.Context, id string, grace int) error {
	_, err := h.call(ctx, hostCall{Op: "StopVM", ID: id, Number: grace})
	return err
}

func (h remoteHost) DeleteVM(ctx context.Context, id string) error {
	_, err := h.call(ctx, hostCall{Op: "DeleteVM", ID: id})
	return err
}

func (h remoteHost) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	_, err := h.call(ctx, hostCall{Op: "CreateDisk", Disk: hypervisor.DiskAt{DiskSpec: spec}})
	return err
}

func (h remoteHost) GrowDisk(ctx context.Context, id string, size int64) error {
	_, err := h.call(ctx, hostCall{Op: "GrowDisk", ID: id, Disk: hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{Size: size}}})
	return err
}

func (h remoteHost) Disks(ctx context.Context) ([]hypervisor.Disk, error) {
	a, err := h.call(ctx, hostCall{Op: "Disks"})
	return a.Disks, err
}

func (h remoteHost) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	_, err := h.call(ctx, hostCall{Op: "AttachDisk", ID: vmID, Disk: at})
	return err
}

func (h remoteHost) DetachDisk(ctx context.Context, vmID, diskID string) error {
	_, err := h.call(ctx, hostCall{Op: "DetachDisk", ID: vmID, Disk: hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: diskID}}})
	return err
}

func (h remoteHost) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	a, err := h.call(ctx, hostCall{Op: "ExportDisk", ID: id})
	if err == nil {
		_, err = io.WriteString(w, a.Text)
	}
	return err
}

func (h remoteHost) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, r io.Reader) error {
	b, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	_, err = h.call(ctx, hostCall{Op: "ImportDisk", Disk: hypervisor.DiskAt{DiskSpec: spec}, Text: string(b)})
	return err
}

func (h remoteHost) DeleteDisk(ctx context.Context, id string) error {
	_, err := h.call(ctx, hostCall{Op: "DeleteDisk", ID: id})
	return err
}

func (h remoteHost) ExportVM(ctx context.Context, id string, w io.Writer) error {
	a, err := h.call(ctx, hostCall{Op: "ExportVM", ID: id})
	if err == nil {
		_, err = w.Write(a.File)
	}
	return err
}

func (h remoteHost) ConsoleTail(ctx context.Context, id string, limit int) (string, error) {
	a, err := h.call(ctx, hostCall{Op: "ConsoleTail", ID: id, Number: limit})
	return a.Text, err
}
