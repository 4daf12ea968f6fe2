package ironic

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// AssignAddresses implements hypervisor.Addresser. It takes a machine, whose cards have the MAC addresses.
func (d *Driver) AssignAddresses(ctx context.Context, spec hypervisor.VMSpec) (wired []model.VMNetwork, err error) {
	err = d.change(ctx, "find a machine for VM", spec.ID, changeTimeout, func(ctx context.Context) error {
		if err := uuid.Validate(spec.ID); err != nil {
			return d.errorf("cannot use the ID %q", model.Clip(spec.ID))
		}
		return cloudkit.Persist(ctx, func() (done bool, err error) {
			m, err := d.take(ctx, spec)
			wired, done = m.wire(spec.Networks)
			if err == nil && !done {
				err = d.errorf("no longer has the ports of machine %s", m.title())
			}
			return done, err
		})
	})
	return wired, err
}

// take returns the machine of a VM, and claims one if it has none.
func (d *Driver) take(ctx context.Context, spec hypervisor.VMSpec) (machine, error) {
	unlock, err := d.locks.Lock(ctx, "claim") // or the nodes of a cluster would all try the same machine
	if err != nil {
		return machine{}, err
	}
	defer unlock()
	all, err := d.api.machinesWithCards(ctx, d.class)
	if err != nil {
		return machine{}, err
	}
	if m, found := holderOf(all, spec.ID); found {
		return m, d.checkOwner(m, spec)
	}
	m, err := d.choose(all, spec)
	if err != nil {
		return machine{}, err
	}
	claimed, err := d.api.update(ctx, m, claimOf(spec))
	if err != nil || claimed.is(nodes.Available) {
		return m, err
	}
	// Somebody has just begun to use the machine without an instance_uuid. It must not count as ours.
	_, err = d.api.update(ctx, m, map[string]any{"/instance_uuid": nil, "/extra/" + markKey: nil})
	return machine{}, cmp.Or[error](err, d.errorf("has just lost machine %s to another user", m.title()))
}

// claimOf returns the fields of a machine that make it a VM's. Cleaning then happens whatever Ironic's default is.
func claimOf(spec hypervisor.VMSpec) map[string]any {
	ours := mark{ID: spec.ID, Name: spec.Name, Owner: spec.Owner, Size: spec.Size}
	for _, n := range spec.Networks {
		if n.IPAddress != "" {
			ours.Addresses = append(ours.Addresses, n.IPAddress)
		}
	}
	return map[string]any{"/instance_uuid": spec.ID, "/extra/" + markKey: ours, "/automated_clean": true}
}

// choose returns the best free machine. One that has just failed a deployment comes after its equals.
func (d *Driver) choose(all []machine, spec hypervisor.VMSpec) (machine, error) {
	all = slices.DeleteFunc(slices.Clone(all), func(m machine) bool {
		_, wired := m.wire(spec.Networks)
		return !wired || m.size().Name != spec.Size
	})
	free := slices.DeleteFunc(slices.Clone(all), func(m machine) bool { return !m.isFree() })
	switch {
	case len(free) > 0:
		return slices.MinFunc(free, byPreference), nil
	case len(all) == 0:
		return machine{}, d.errorf("has no machine of size %s with a port for each network", spec.Size).WithAction(runCheck)
	case slices.ContainsFunc(all, machine.isCleaning): // this code lets the controller try again
		return machine{}, d.errorf("is still cleaning the free machines of size %s", spec.Size).WithAction("wait until it has finished")
	}
	return machine{}, d.host.Errorf(model.CodeInsufficientCapacity, "has no free machine of size %s", spec.Size).WithAction(runCheck)
}

func (d *Driver) checkOwner(m machine, spec hypervisor.VMSpec) error {
	if m.mark.Owner != spec.Owner {
		return d.errorf("already has VM %s, which belongs to installation %q", spec.ID, m.mark.Owner)
	}
	return nil
}

// CreateVM implements hypervisor.Driver. It tells the machine what to deploy, and leaves its disks alone.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (vm hypervisor.VM, err error) {
	err = d.drive(ctx, "create VM", spec.ID, changeTimeout, func(ctx context.Context, m machine) (bool, error) {
		if err := d.checkOwner(m, spec); err != nil || m.hasImage() {
			vm = m.view()
			return true, err
		}
		instance, err := d.instanceInfo(ctx, m, spec)
		if err != nil {
			return false, err
		}
		fields := claimOf(spec) // so that Ironic refuses if the machine has become somebody else's
		fields["/instance_info"] = instance
		m, err = d.api.update(ctx, m, fields)
		vm = m.view()
		return true, err
	})
	if errors.Is(err, hypervisor.ErrNotFound) {
		err = d.host.Errorf(model.CodeNoSuchResource, "no longer has the machine of VM %s", spec.Name).WithAction("resume the cluster, which replaces the node")
	}
	return vm, err
}

func (m machine) hasImage() bool { return m.InstanceInfo["image_source"] != nil }

func (d *Driver) instanceInfo(ctx context.Context, m machine, spec hypervisor.VMSpec) (map[string]any, error) {
	checksum, err := d.checksumOf(ctx, spec.ImageID)
	if err != nil || checksum == "" {
		return nil, cmp.Or[error](err, d.errorf("does not have image %s", spec.ImageID))
	}
	drive, err := configDrive(spec)
	if err != nil {
		return nil, driverkit.Local(fmt.Errorf("create the config drive of VM %s: %w", spec.ID, err))
	}
	info := map[string]any{
		"image_source": d.imageURL + "/" + imageFile(spec.ImageID), "image_disk_format": imageFormat, "image_type": "whole-disk",
		"image_os_hash_algo": "sha256", "image_os_hash_value": checksum, "configdrive": drive, "display_name": spec.Name,
	}
	if m.DeployInterface == "ansible" { // it ignores the other fields
		info["image_checksum"] = "sha256:" + checksum
	}
	return info, nil
}

// configDrive returns the seed in the encoding that Ironic wants. Ironic's answers never show it.
func configDrive(spec hypervisor.VMSpec) (string, error) {
	seed, err := cloudinit.Seed(spec)
	if err != nil {
		return "", err
	}
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, err = packer.Write(seed)
	err = errors.Join(err, packer.Close())
	return base64.StdEncoding.EncodeToString(packed.Bytes()), err
}
