package vsphere

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

const (
	partOVA      = string(archive.OVA)
	partVMDK     = string(archive.VMDK)
	partTemplate = string(archive.Template)
)

// images works with the templates of a host.
type images struct{ *host }

// EnsureImage implements hypervisor.Driver.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.change(ctx, "import image", image.ID, copyTimeout, func(ctx context.Context) error {
		im := images{d.host}
		found, vacant, err := im.lookUp(ctx, image.ID)
		if err != nil || found != nil {
			return err
		}
		if err := d.discard(ctx, vacant); err != nil {
			return err
		}
		return driverkit.WithPayload(image, open, func(payload hypervisor.Payload) error {
			return d.withSite(ctx, "", func(at site) error {
				v, err := im.create(ctx, at, mark{ID: vacant, Name: "image-" + image.Name}, image, payload)
				if err == nil {
					err = im.seal(ctx, v)
				}
				if err != nil {
					cleanUp(ctx, func(ctx context.Context) error { return d.discard(ctx, vacant) })
				}
				return err
			})
		})
	})
}

// DeleteImage implements hypervisor.Driver. It fails while linked clones depend on the image.
func (d *Driver) DeleteImage(ctx context.Context, imageID string) error {
	return d.change(ctx, "delete image", imageID, changeTimeout, func(ctx context.Context) error {
		all, err := d.list(ctx, basic)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(all, func(v *instance) bool { return v.mark.LinkedTo == imageID }); i >= 0 {
			return d.Errorf(model.CodeHypervisorError, "cannot delete image %s: VM %s is a linked clone of it", imageID, all[i].mark.Name).
				WithAction("delete the VM first")
		}
		if err := (forks{d.host}).pruneParents(ctx); err != nil {
			return err
		}
		for _, id := range (images{d.host}).templateIDs(imageID) {
			err = cmp.Or(err, d.discard(ctx, id))
		}
		if !d.vim.IsVC() {
			return cmp.Or(err, files{d.host}.removeRemains(ctx, imageID))
		}
		return cmp.Or(err, d.folders.prune(ctx, d.folder, nil))
	})
}

// templateIDs returns the InstanceUuids that an image's templates can have. There are spares,
// because a template is unusable while its machine is down, which is when clusters need new nodes.
func (im images) templateIDs(imageID string) (ids []string) {
	for n := range 3 {
		ids = append(ids, derivedID(im.firstIdentity, imageID, strconv.Itoa(n)))
	}
	return ids
}

// lookUp returns a usable template, or else the ID for a new one.
func (im images) lookUp(ctx context.Context, imageID string) (usable *instance, vacant string, err error) {
	var v *instance
	for _, id := range im.templateIDs(imageID) {
		switch v, err = im.find(ctx, id, withConfig); {
		case ignoreNotFound(err) != nil:
			return nil, "", err
		case err == nil && !v.isConnected():
		case err == nil && v.state.Snapshot != nil && len(disksOf(v.devices())) > 0:
			return v, "", im.seal(ctx, v)
		default:
			vacant = cmp.Or(vacant, id)
		}
	}
	if vacant == "" {
		return nil, "", v.checkConnected()
	}
	return nil, vacant, nil
}

// seal takes the snapshot that linked clones need, which also shows that the import is complete.
func (im images) seal(ctx context.Context, v *instance) error {
	if v.state.Snapshot == nil {
		err := im.run(ctx, func(ctx context.Context) (*object.Task, error) {
			return v.api.CreateSnapshot(ctx, "pleiad", "Linked clones depend on this snapshot.", false, false)
		})
		if err != nil {
			return err
		}
	}
	if !im.vim.IsVC() || v.state.Config.Template {
		return nil
	}
	return ignore[*types.NotSupported](v.api.MarkAsTemplate(ctx)) // another call was faster
}

func (im images) create(ctx context.Context, at site, m mark, image hypervisor.Image, payload hypervisor.Payload) (*instance, error) {
	for _, format := range []string{partOVA, partVMDK} {
		if part, ok := payload.Parts[format]; ok {
			return im.upload(ctx, at, m, image, format, part)
		}
	}
	if part, ok := payload.Parts[partTemplate]; ok && im.vim.IsVC() {
		name, err := io.ReadAll(io.LimitReader(driverkit.ReadPart(partTemplate, part), 4<<10))
		if err != nil {
			return nil, err
		}
		return im.copyTemplate(ctx, at, m, image, strings.TrimSpace(string(name)))
	}
	return nil, im.Errorf(model.CodeUnsupported, "cannot use image %s, whose formats are %s", image.Name, strings.Join(slices.Sorted(maps.Keys(payload.Parts)), ", ")).
		WithAction("upload an OVA, or build the image with --format ova")
}

func (im images) upload(ctx context.Context, at site, m mark, image hypervisor.Image, format string, part hypervisor.Part) (v *instance, err error) {
	r := driverkit.ReadPart(format, part)
	var a appliance
	if format == partOVA {
		a, err = readOVA(r)
	} else {
		a, err = readVMDK(r, part.Size)
		a.hasAgent = true // a bare disk cannot declare it
	}
	switch {
	case r.Err() != nil:
		return nil, r.Err()
	case err != nil:
		return nil, im.Errorf(model.CodeUnsupported, "cannot use image %s: %v", image.Name, err).
			WithAction("upload an OVA with one stream-optimized disk, or deploy it in vCenter and use it as a template")
	case image.Node && !a.hasAgent:
		return nil, noAgent("image " + image.Name)
	}
	m.Forks = a.forks
	if v, err = im.importVM(ctx, at, m, a); err == nil {
		_, err = io.Copy(io.Discard, r) // checks the size of the part
	}
	return v, cmp.Or(r.Err(), err)
}

func noAgent(what string) error {
	return model.Errorf(model.CodeUnsupported, "%s does not declare Pleiad's agent, so its VMs would never join a cluster", what).
		WithAction("install the agent and set the vApp property or advanced setting %s, or use 'pleiad image build KIND --format ova'", agentKey)
}

// copyTemplate makes a full clone of an existing template, which its owner can then change or delete.
func (im images) copyTemplate(ctx context.Context, at site, m mark, image hypervisor.Image, name string) (*instance, error) {
	ref, err := im.findTemplate(ctx, name)
	if err != nil {
		return nil, err
	}
	var source mo.VirtualMachine
	if err := im.get(ctx, ref, &source, "config"); err != nil || source.Config == nil {
		return nil, cmp.Or(err, fmt.Errorf("template %s is inaccessible", name))
	}
	if image.Node && !declaresAgent(source.Config) {
		return nil, noAgent("template " + name)
	}
	devices := object.VirtualDeviceList(source.Config.Hardware.Device)
	if disks := disksOf(devices); len(disks) == 0 || devices.SelectByType((*types.VirtualSCSIController)(nil)).FindByKey(disks[0].ControllerKey) == nil {
		return nil, model.Errorf(model.CodeUnsupported, "the first disk of template %s is not a SCSI disk", name).
			WithAction("move it to a VMware Paravirtual controller")
	}
	spec := im.fullClone(m, devices, at.machine.Reference(), at.datastore)
	spec.Config.NumCoresPerSocket = new(int32(1)) // allows any number of CPUs
	spec.Config.VAppConfigRemoved = new(true)     // cloud-init would prefer it to guestinfo
	for _, device := range devices {
		switch device.(type) {
		case types.BaseVirtualEthernetCard, *types.VirtualSerialPort, *types.VirtualCdrom, *types.VirtualFloppy:
			spec.Config.DeviceChange = append(spec.Config.DeviceChange, removal(device))
		}
	}
	v, failed := im.build(ctx, m, func(ctx context.Context) (*object.Task, error) {
		return object.NewVirtualMachine(im.vim, ref).Clone(ctx, at.folder, uniqueName(m.Name, m.ID), spec)
	})
	if !isTaken(failed) {
		return v, failed
	}
	if err := im.settleClones(ctx, ref); err != nil {
		return nil, err
	}
	if v, err = im.find(ctx, m.ID, withConfig); err != nil {
		return nil, cmp.Or(ignoreNotFound(err), failed)
	}
	return v, nil
}

// findTemplate accepts neither VMs nor our own templates, which may belong to other tenants.
func (im images) findTemplate(ctx context.Context, name string) (reference, error) {
	root := im.vim.ServiceContent.RootFolder
	all, err := im.inventory(ctx, "Datacenter", "VirtualMachine")
	if err != nil {
		return reference{}, err
	}
	var states []mo.VirtualMachine
	err = im.collect(ctx, []reference{root}, follow("Folder.childEntity", "Datacenter.vmFolder"), "VirtualMachine", &states,
		slices.Concat(basic, []string{"summary.config.template"})...)
	if err != nil {
		return reference{}, err
	}
	allowed := map[reference]bool{}
	for _, state := range states {
		allowed[state.Self] = state.Summary.Config.Template && im.recognize(state) == nil
	}
	found, problem := all.where(func(e entity) bool { return allowed[e.ref] }).one("template", name)
	if problem != nil {
		problem.Code = model.CodeNoSuchResource
		return reference{}, problem
	}
	return found.ref, nil
}

func declaresAgent(config *types.VirtualMachineConfigInfo) bool {
	if _, ok := object.OptionValueList(config.ExtraConfig).Get(agentKey); ok {
		return true
	}
	return config.VAppConfig != nil && slices.ContainsFunc(config.VAppConfig.GetVmConfigInfo().Property, func(p types.VAppPropertyInfo) bool {
		return p.Id == agentKey || p.ClassId+"."+p.Id == agentKey
	})
}
