package sim

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// driver is a session with one host.
type driver struct {
	addresser
	host *Host
}

var _ hypervisor.Driver = (*driver)(nil)

// call runs the fleet's hook, then effect with the host's lock held, and then the hook again.
func (h *Host) call(ctx context.Context, op, id string, effect func() error) error {
	return h.callUnlocked(ctx, op, id, func() error {
		h.mu.Lock()
		defer h.mu.Unlock()
		return effect()
	})
}

// callUnlocked is like call for effects that take the lock themselves.
func (h *Host) callUnlocked(ctx context.Context, op, id string, effect func() error) error {
	c := Call{Host: h.Name, Op: op, ID: id}
	if err := h.runHook(ctx, c, Before); err != nil {
		return err
	}
	h.mu.Lock()
	down, supported := h.down, h.facts.Supports(capabilityOf[op])
	h.mu.Unlock()
	if down {
		return unreachable(h.Name)
	}
	if !supported {
		return capabilityOf[op].Refusal("host " + h.Name)
	}
	if err := effect(); err != nil {
		return err
	}
	return h.runHook(ctx, c, After)
}

// runHook runs the fleet's hook. It fails if the context has ended.
func (h *Host) runHook(ctx context.Context, c Call, m Moment) error {
	if hook := h.fleet.Hook; hook != nil && ctx.Err() == nil {
		if err := hook(ctx, c, m); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s on host %s: %w", c.Op, c.Host, context.Cause(ctx))
	}
	return nil
}

// errorf returns an error of the host.
func (h *Host) errorf(format string, args ...any) error {
	return model.Errorf(model.CodeHypervisorError, "host %s: %s", h.Name, fmt.Sprintf(format, args...))
}

func (d *driver) Close() error { return nil }

func (d *driver) Facts(ctx context.Context) (model.HostFacts, error) {
	var facts model.HostFacts
	err := d.host.call(ctx, "Facts", "", func() error {
		facts = d.host.facts
		facts.Datastores, facts.Networks = slices.Clone(facts.Datastores), d.host.networkNames()
		// All disks count against the first datastore.
		if len(facts.Datastores) > 0 {
			first := &facts.Datastores[0]
			first.Free = max(0, first.Capacity-d.host.used.Disk)
		}
		return nil
	})
	return facts, err
}

func (d *driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.host.callUnlocked(ctx, "EnsureImage", image.ID, func() error {
		h := d.host
		for {
			h.mu.Lock()
			if h.images[image.ID] {
				h.mu.Unlock()
				return nil
			}
			other := h.uploading[image.ID]
			if other == nil {
				break
			}
			h.mu.Unlock()
			select {
			case <-other:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		if h.uploading == nil {
			h.uploading, h.images = map[string]chan struct{}{}, map[string]bool{}
		}
		done := make(chan struct{})
		h.uploading[image.ID] = done
		h.mu.Unlock()

		err := read(open)

		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.uploading, image.ID)
		close(done)
		if err == nil {
			h.images[image.ID] = true
		}
		return err
	})
}

// read reads a payload like a host would, and discards it. It accepts every known format.
func read(open func() (hypervisor.Payload, error)) (err error) {
	payload, err := open()
	if err != nil {
		return fmt.Errorf("open the image: %w", err)
	}
	if payload.Close != nil {
		defer func() { err = errors.Join(err, payload.Close()) }()
	}
	known := 0
	for name, part := range payload.Parts {
		if !slices.Contains([]string{"sim", "lxd-metadata", "lxd-squashfs", "lxd-unified", "qcow2", "vmdk", "ova", "vsphere-template"}, name) {
			continue
		}
		known++
		n, err := io.Copy(io.Discard, io.LimitReader(part.Reader, part.Size+1))
		if err != nil {
			return fmt.Errorf("read the image: %w", err)
		}
		if n != part.Size {
			return model.Errorf(model.CodeImageUploadError, "the image's part %s does not have the expected size of %d bytes", name, part.Size)
		}
	}
	if known == 0 {
		return model.Errorf(model.CodeUnsupported, "the image has no format that this host supports")
	}
	return nil
}

func (d *driver) DeleteImage(ctx context.Context, imageID string) error {
	return d.host.call(ctx, "DeleteImage", imageID, func() error {
		delete(d.host.images, imageID)
		return nil
	})
}

var idPattern = regexp.MustCompile(`^[a-zA-Z0-9-]+$`)

func (d *driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	var view hypervisor.VM
	if d.host.fleet.LongTasks && spec.Task == "" && spec.RecordTask != nil {
		if err := spec.RecordTask(ctx, "create-"+spec.ID); err != nil {
			return view, err
		}
	}
	spec.RecordTask = nil // it would keep a stopped controller in memory
	err := d.host.call(ctx, "CreateVM", spec.ID, func() error {
		h := d.host
		if v, ok := h.vms[spec.ID]; ok {
			if v.spec.Owner != spec.Owner {
				return d.host.errorf("VM %s belongs to installation %q", spec.ID, v.spec.Owner)
			}
			view = v.view()
			return nil
		}
		if !h.images[spec.ImageID] {
			return h.errorf("image %s not found", spec.ImageID)
		}
		v := &vm{spec: spec, power: hypervisor.Stopped}
		view = v.view()
		return addVM(h, v)
	})
	return view, err
}

// addVM must be called with the lock held.
func addVM(h *Host, v *vm) error {
	if err := checkSpec(h, v.spec); err != nil {
		return err
	}
	if h.vms == nil {
		h.vms = map[string]*vm{}
	}
	h.vms[v.spec.ID], h.used = v, h.used.Add(sizeOf(v.spec))
	return nil
}

// checkSpec returns an error if the host cannot run the VM. It must be called with the lock held.
func checkSpec(h *Host, spec hypervisor.VMSpec) error {
	if !idPattern.MatchString(spec.ID) {
		return h.errorf("invalid ID %q", spec.ID)
	}
	if spec.Datastore != "" && !slices.ContainsFunc(h.facts.Datastores, func(s model.HostDatastore) bool { return s.Name == spec.Datastore }) {
		return h.errorf("datastore %s not found", spec.Datastore)
	}
	for _, n := range spec.Networks {
		if !slices.Contains(h.networkNames(), n.Network) {
			return h.errorf("network %s not found", n.Network)
		}
	}
	if err := h.checkDeclared(spec); err != nil {
		return err
	}
	after, limit := h.used.Add(sizeOf(spec)), h.facts.Capacity
	if after.MilliCPU > limit.MilliCPU || after.Memory > limit.Memory || after.Disk > limit.Disk {
		return model.Errorf(model.CodeInsufficientCapacity, "host %s is too small for VM %s: %+v needed, capacity is %+v", h.Name, spec.ID, after, limit)
	}
	return nil
}

func (d *driver) VM(ctx context.Context, id string) (hypervisor.VM, error) {
	var view hypervisor.VM
	err := d.host.onVM(ctx, "VM", id, func(v *vm) { view = v.view() })
	return view, err
}

func (d *driver) VMs(ctx context.Context) ([]hypervisor.VM, error) {
	var list []hypervisor.VM
	err := d.host.call(ctx, "VMs", "", func() error {
		list = make([]hypervisor.VM, 0, len(d.host.vms))
		for _, v := range d.host.vms {
			list = append(list, v.view())
		}
		list = append(list, d.host.unbuilt()...)
		return nil
	})
	return list, err
}

// onVM is like call for operations on an existing VM.
func (h *Host) onVM(ctx context.Context, op, id string, effect func(*vm)) error {
	return h.call(ctx, op, id, func() error {
		v, ok := h.vms[id]
		if !ok {
			return hypervisor.ErrNotFound
		}
		effect(v)
		return nil
	})
}

func (d *driver) StartVM(ctx context.Context, id string) error {
	return d.host.onVM(ctx, "StartVM", id, func(v *vm) {
		was := v.power
		v.power, v.stalled = hypervisor.Running, ""
		if was != hypervisor.Stopped {
			return
		}
		v.print(fmt.Sprintf("sim: %s boots with user data %q\n", v.spec.Name, v.spec.UserData))
		if greeting := v.spec.Environment["GREETING"]; greeting != "" {
			v.print("sim: GREETING " + greeting + "\n")
		}
		v.print(d.host.mountDisks(v))
		if d.host.fleet.Agent != nil {
			d.host.runAgent(v)
		}
	})
}

// runAgent starts the fleet's agent for a VM. The agent waits until the VM's previous agent
// has returned. runAgent must be called with the lock held.
func (h *Host) runAgent(v *vm) {
	ctx, cancel := context.WithCancel(context.Background())
	previous, ended := v.ended, make(chan struct{})
	v.cancel, v.ended = cancel, ended
	spec := v.spec
	h.fleet.agents.Go(func() {
		defer close(ended)
		defer cancel()
		if previous != nil {
			<-previous
		}
		h.fleet.Agent(ctx, h.Name, spec)
	})
}

func (d *driver) ResizeVM(ctx context.Context, id string, resources model.Capacity) error {
	return d.host.onVM(ctx, "ResizeVM", id, func(v *vm) {
		now := v.spec.Resources
		now.MilliCPU, now.Memory = resources.MilliCPU, resources.Memory
		d.host.used = d.host.used.Sub(v.spec.Resources).Add(now)
		v.spec.Resources = now
	})
}

func (d *driver) SuspendVM(ctx context.Context, id string) error {
	return d.host.onVM(ctx, "SuspendVM", id, func(v *vm) {
		if v.power == hypervisor.Running {
			v.power = hypervisor.Suspended
		}
	})
}

// StopVM stops the VM immediately, as a simulated VM needs no grace period.
func (d *driver) StopVM(ctx context.Context, id string, _ int) error {
	return d.host.onVM(ctx, "StopVM", id, func(v *vm) { v.powerOff() })
}

func (d *driver) DeleteVM(ctx context.Context, id string) error {
	return d.host.call(ctx, "DeleteVM", id, func() error {
		d.host.remove(id)
		return nil
	})
}

// ExportVM writes a file that looks like a unified LXD image.
func (d *driver) ExportVM(ctx context.Context, id string, w io.Writer) error {
	return d.host.onVM(ctx, "ExportVM", id, func(v *vm) {
		packed := gzip.NewWriter(w)
		file := tar.NewWriter(packed)
		text := []byte("architecture: x86_64\ncreation_date: 1\nproperties: {of: " + v.spec.ID + "}\n")
		// If writing fails, the reader reports the error.
		_ = file.WriteHeader(&tar.Header{Name: "metadata.yaml", Mode: 0o644, Size: int64(len(text))})
		_, _ = file.Write(text)
		_ = file.WriteHeader(&tar.Header{Name: "rootfs/", Mode: 0o755})
		_ = errors.Join(file.Close(), packed.Close())
	})
}

func (d *driver) ConsoleTail(ctx context.Context, id string, limit int) (string, error) {
	var tail string
	err := d.host.onVM(ctx, "ConsoleTail", id, func(v *vm) { tail = v.console[max(0, len(v.console)-max(limit, 0)):] })
	return tail, err
}
