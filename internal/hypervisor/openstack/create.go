package openstack

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// maxUserData is Nova's limit, after base64.
const maxUserData = 65535

// CreateVM implements hypervisor.Driver. The VM is running when it returns.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	err := d.change(ctx, "create VM", spec.ID, copyTimeout, func(ctx context.Context) error {
		if spec.Apart == "" {
			return d.ensureServer(ctx, spec)
		}
		// Nova keeps a server apart only from those that have their hypervisor already.
		return d.locks.Do(ctx, prefix+spec.Apart, func() error { return d.ensureServer(ctx, spec) })
	})
	if err != nil {
		return hypervisor.VM{}, err
	}
	return d.VM(ctx, spec.ID)
}

func (c *cloud) ensureServer(ctx context.Context, spec hypervisor.VMSpec) error {
	existing, err := c.nova.servers(ctx, spec.ID)
	if err != nil {
		return err
	}
	if len(existing) == 0 {
		id, err := c.createServer(ctx, spec)
		if err != nil {
			return err
		}
		return c.nova.awaitBuild(ctx, id, spec)
	}
	if err := c.checkOwner(existing[0].mark, spec.Owner); err != nil {
		return err
	}
	for _, twin := range existing[1:] { // an earlier request arrived late
		if err := c.nova.deleteServer(ctx, twin.ID); err != nil {
			return err
		}
	}
	return c.nova.awaitBuild(ctx, existing[0].ID, spec)
}

// awaitBuild deletes a server that Nova could not build, so that the next attempt starts again.
func (api nova) awaitBuild(ctx context.Context, id string, spec hypervisor.VMSpec) error {
	var built *servers.Server
	err := api.follow(ctx, id, func(s *servers.Server) (bool, error) {
		built = s
		return s.Status != building, nil
	})
	if errors.Is(err, hypervisor.ErrNotFound) {
		return api.errorf("has lost the server of VM %s while it was being built", spec.Name)
	}
	if err != nil || built.Status != broken {
		return err
	}
	failure := api.errorf("could not build VM %s: %s", spec.Name, cloudkit.Brief(built.Fault.Message)).WithAction("ask the cloud's administrator")
	if strings.HasPrefix(built.Fault.Message, "No valid host") {
		failure.Code = model.CodeInsufficientCapacity
		failure = failure.WithAction("use another flavor, or ask the cloud's administrator; strict anti-affinity needs a hypervisor for each node")
	}
	return cmp.Or[error](api.deleteServer(ctx, id), failure)
}

func (c *cloud) createServer(ctx context.Context, spec hypervisor.VMSpec) (id string, _ error) {
	request, err := c.describeServer(ctx, spec)
	if err != nil {
		return "", err
	}
	if request.Networks, err = c.neutron.interfacesOf(ctx, spec); err != nil {
		return "", err
	}
	var hints servers.SchedulerHintOpts
	if spec.Apart != "" {
		if hints.Group, err = c.nova.serverGroup(ctx, spec); err != nil {
			return "", err
		}
	}
	created, err := servers.Create(ctx, c.nova.client, request, hints).Extract()
	if err != nil {
		return "", err
	}
	return created.ID, nil
}

// describeServer returns the request for a server without its interfaces.
func (c *cloud) describeServer(ctx context.Context, spec hypervisor.VMSpec) (none servers.CreateOpts, _ error) {
	userData := base64.StdEncoding.EncodeToString(spec.UserData) // the library would guess whether it is encoded
	if len(userData) > maxUserData {
		return none, model.Errorf(model.CodeUnsupported, "the user data has %d bytes after encoding; Nova's limit is %d", len(userData), maxUserData).WithAction("shorten it")
	}
	if spec.Datastore != "" && spec.Datastore != datastore {
		return none, c.errorf("has no datastore %s", spec.Datastore)
	}
	image, err := c.glance.activeImage(ctx, spec.ImageID)
	if err != nil || image == "" {
		return none, cmp.Or[error](err, c.errorf("does not have image %s", spec.ImageID))
	}
	offered, err := c.flavors(ctx)
	flavor, found := offered[spec.Size]
	if err != nil || !found {
		return none, cmp.Or[error](err, c.errorf("has no flavor %s", spec.Size).WithAction(runCheck))
	}
	request := servers.CreateOpts{
		Name: spec.Name, FlavorRef: flavor.ID, ImageRef: image, AvailabilityZone: c.settings.zone, ConfigDrive: new(true), UserData: []byte(userData),
		Tags: []string{markKey, spec.ID}, Metadata: map[string]string{markKey: mark{ID: spec.ID, Name: spec.Name, Owner: spec.Owner, Zone: c.settings.zone}.String()},
	}
	for key, value := range spec.Tags {
		request.Metadata[prefix+key] = value
	}
	if flavor.Disk == 0 {
		request.ImageRef, request.BlockDevice = "", []servers.BlockDevice{{
			SourceType: servers.SourceImage, UUID: image, DestinationType: servers.DestinationVolume, DeleteOnTermination: true,
			VolumeSize: gigabytes(spec.Resources.Disk), VolumeType: c.settings.volumeType,
		}}
	}
	return request, nil
}

// interfacesOf returns a VM's ports. Its floating addresses may have changed since they were created.
func (api neutron) interfacesOf(ctx context.Context, spec hypervisor.VMSpec) (interfaces []servers.Network, _ error) {
	existing, err := api.ports(ctx, spec.ID)
	if err != nil {
		return nil, err
	}
	for _, n := range spec.Networks {
		p, found := withMAC(existing, n)
		if !found {
			return nil, api.host.Errorf(model.CodeNoSuchResource, "no longer has the port of VM %s", spec.Name).WithAction("resume the cluster, which replaces the node")
		}
		if err := api.allowFloating(ctx, p, n); err != nil {
			return nil, err
		}
		interfaces = append(interfaces, servers.Network{Port: p.ID})
	}
	return interfaces, nil
}
