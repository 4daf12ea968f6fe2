package openstack

import (
	"cmp"
	"context"
	"slices"

	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// States of a server.
const (
	active, shutOff, building, broken = "ACTIVE", "SHUTOFF", "BUILD", "ERROR"
	paused, suspended, softDeleted    = "PAUSED", "SUSPENDED", "SOFT_DELETED"
)

// server is one of our VMs in Nova.
type server struct {
	servers.Server
	mark mark
}

// size returns the CPUs and the memory of the flavor that the server was created with.
func (s server) size() model.Capacity {
	cpus, _ := s.Flavor["vcpus"].(float64)
	mebibytes, _ := s.Flavor["ram"].(float64)
	return model.Capacity{MilliCPU: 1000 * int64(cpus), Memory: int64(mebibytes) << 20}
}

var powerOf = map[string]hypervisor.PowerState{
	active: hypervisor.Running, "MIGRATING": hypervisor.Running, shutOff: hypervisor.Stopped, paused: hypervisor.Suspended, suspended: hypervisor.Suspended,
}

// servers returns those of a VM, or of all VMs if id is "". Those that Nova could not build come last.
func (api nova) servers(ctx context.Context, id string) (ours []server, _ error) {
	list, err := all(ctx, servers.List(api.client, servers.ListOpts{Tags: cmp.Or(id, markKey)}), servers.ExtractServers)
	for _, s := range list {
		tagged := s.Tags != nil && len(*s.Tags) > 0
		if m, ok := api.readMark(s.Metadata[markKey]); ok && tagged && cmp.Or(id, m.ID) == m.ID {
			ours = append(ours, server{s, m})
		}
	}
	rank := map[bool]int{false: 0, true: 1}
	slices.SortFunc(ours, func(a, b server) int {
		return cmp.Or(cmp.Compare(rank[a.Status == broken], rank[b.Status == broken]), a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID))
	})
	return ours, err
}

// server returns the server of a VM, or ErrNotFound.
func (api nova) server(ctx context.Context, id string) (server, error) {
	list, err := api.servers(ctx, id)
	if err != nil || len(list) == 0 || id == "" {
		return server{}, cmp.Or(err, hypervisor.ErrNotFound)
	}
	return list[0], nil
}

// viewsOf describes the VMs that have ports or servers. One without a server is neither running nor stopped.
func viewsOf(ports []port, servers []server) (vms []hypervisor.VM) {
	at := map[string]int{}
	view := func(m mark) *hypervisor.VM {
		if _, seen := at[m.ID]; !seen {
			at[m.ID], vms = len(vms), append(vms, hypervisor.VM{ID: m.ID, Name: m.Name, Owner: m.Owner, Power: hypervisor.Other})
		}
		return &vms[at[m.ID]]
	}
	for _, s := range slices.Backward(servers) { // the first one counts
		vm := view(s.mark)
		vm.Power, vm.CPUs, vm.Memory = cmp.Or(powerOf[s.Status], hypervisor.Other), s.size().MilliCPU/1000, s.size().Memory
	}
	for _, p := range ports {
		if vm := view(p.mark); p.address() != "" {
			vm.Addresses = append(vm.Addresses, p.address())
		}
	}
	return vms
}

func (c *cloud) views(ctx context.Context, id string) ([]hypervisor.VM, error) {
	ports, err := c.neutron.ports(ctx, id)
	if err != nil {
		return nil, err
	}
	servers, err := c.nova.servers(ctx, id)
	return viewsOf(ports, servers), err
}

// VM implements hypervisor.Driver.
func (d *Driver) VM(ctx context.Context, id string) (vm hypervisor.VM, err error) {
	err = d.call(ctx, "look up VM "+id, queryTimeout, func(ctx context.Context) error {
		vms, err := d.views(ctx, id)
		if err != nil || len(vms) == 0 || id == "" {
			return cmp.Or(err, hypervisor.ErrNotFound)
		}
		vm = vms[0]
		return nil
	})
	return vm, err
}

// VMs implements hypervisor.Driver.
func (d *Driver) VMs(ctx context.Context) (vms []hypervisor.VM, err error) {
	err = d.call(ctx, "list its servers", queryTimeout, func(ctx context.Context) (err error) {
		vms, err = d.views(ctx, "")
		return err
	})
	return vms, err
}

// follow calls step with the current state of a server, as cloudkit.Persist does. It returns ErrNotFound once the server is gone.
func (api nova) follow(ctx context.Context, id string, step func(*servers.Server) (bool, error)) error {
	return cloudkit.Persist(ctx, func() (bool, error) {
		s, err := servers.Get(ctx, api.client, id).Extract()
		if isGone(err) {
			return false, hypervisor.ErrNotFound
		} else if err != nil {
			return false, err
		}
		return step(s)
	})
}

// reach brings a VM's server into a state, with the request that leads there from its present one.
func (api nova) reach(ctx context.Context, action, id, want string, request func(context.Context, *servers.Server) error) error {
	return api.change(ctx, action, id, changeTimeout, func(ctx context.Context) error {
		found, err := api.server(ctx, id)
		if err != nil {
			return err
		}
		asked := false
		return api.follow(ctx, found.ID, func(s *servers.Server) (done bool, err error) {
			switch {
			case s.TaskState != "" || s.Status == building:
			case s.Status == want:
				return true, nil
			case asked:
				return false, api.errorf("could not %s %s: its server is %s %s", action, id, s.Status, cloudkit.Brief(s.Fault.Message)).
					WithAction("ask an operator to look at 'openstack server event list %s'", s.ID)
			default:
				err = request(ctx, s)
				asked = err == nil
			}
			return false, err
		})
	})
}

// StartVM implements hypervisor.Driver.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	return d.nova.reach(ctx, "start VM", id, active, func(ctx context.Context, s *servers.Server) error {
		switch s.Status {
		case shutOff:
			return servers.Start(ctx, d.nova.client, s.ID).ExtractErr()
		case paused:
			return servers.Unpause(ctx, d.nova.client, s.ID).ExtractErr()
		case suspended:
			return servers.Resume(ctx, d.nova.client, s.ID).ExtractErr()
		}
		return nil // reach reports the state
	})
}

// StopVM implements hypervisor.Driver. Nova has its own grace period, which is a minute by default.
func (d *Driver) StopVM(ctx context.Context, id string, _ int) error {
	return d.nova.reach(ctx, "stop VM", id, shutOff, func(ctx context.Context, s *servers.Server) error {
		if s.Status != active && s.Status != broken {
			return nil // reach reports the state
		}
		return servers.Stop(ctx, d.nova.client, s.ID).ExtractErr()
	})
}

// DeleteVM implements hypervisor.Driver.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	if id == "" { // it would select all VMs
		return nil
	}
	return d.change(ctx, "delete VM", id, changeTimeout, func(ctx context.Context) error {
		list, err := d.nova.servers(ctx, id)
		if err != nil {
			return err
		}
		for _, s := range list {
			if err := d.nova.deleteServer(ctx, s.ID); err != nil {
				return err
			}
		}
		if err := d.nova.pruneServerGroups(ctx); err != nil {
			return err
		}
		return d.neutron.deletePorts(ctx, id)
	})
}

// deleteServer waits until the server is gone, because it has its quota and its volumes until then.
func (api nova) deleteServer(ctx context.Context, id string) error {
	asked := false
	return ignoreGone(api.follow(ctx, id, func(s *servers.Server) (done bool, err error) {
		switch {
		case s.Locked != nil && *s.Locked:
			return false, api.errorf("has locked server %s", id).WithAction("ask an operator to run 'openstack server unlock %s'", id)
		case !asked:
			err = servers.Delete(ctx, api.client, id).ExtractErr()
			asked = err == nil
		case s.TaskState != "":
		case s.Status == softDeleted: // some clouds keep deleted servers for a while
			err = servers.ForceDelete(ctx, api.client, id).ExtractErr()
		case s.Status == broken:
			return false, api.errorf("could not delete server %s: %s", id, cloudkit.Brief(s.Fault.Message)).WithAction("ask the cloud's administrator")
		}
		return false, err
	}))
}

// ConsoleTail implements hypervisor.Driver.
func (d *Driver) ConsoleTail(ctx context.Context, id string, limit int) (tail string, err error) {
	err = d.call(ctx, "read the console of VM "+id, queryTimeout, func(ctx context.Context) error {
		s, err := d.nova.server(ctx, id)
		if err != nil {
			return err
		}
		const shortestLine = 10
		tail, err = servers.ShowConsoleOutput(ctx, d.nova.client, s.ID, servers.ShowConsoleOutputOpts{Length: limit/shortestLine + 1}).Extract()
		return ignoreGone(err) // the server has no log yet
	})
	return tail[max(0, len(tail)-limit):], err
}
