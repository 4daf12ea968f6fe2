package lxd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// localLimits are kernel limits that can only be read if the daemon runs on this
// machine: its API does not report them.
var localLimits = []string{"fs.inotify.max_user_instances", "fs.inotify.max_user_watches"}

// Facts implements hypervisor.Driver. Networks are those that LXD manages and the
// host's other bridges. Only a daemon on this machine has Limits.
func (d *Driver) Facts(ctx context.Context) (model.HostFacts, error) {
	var facts model.HostFacts
	err := d.call(ctx, "report its capacity", queryTimeout, func(ctx context.Context) error {
		p, err := readPlatform(ctx, d.api)
		if err != nil {
			return err
		}
		if facts, err = readResources(ctx, d.api); err != nil {
			return err
		}
		facts.Hypervisor, facts.Identity = p.Server+" "+p.ServerVersion, p.CertificateFingerprint
		facts.Architecture, facts.Kernel = p.KernelArchitecture, p.KernelVersion
		facts.Isolation, facts.ImageFormats = d.settings.isolation, d.settings.imageFormats()
		for _, f := range p.findings(d.settings) {
			switch f.Severity {
			case model.SeverityError:
				return d.host.Errorf(model.CodeUnsupported, "does not support its settings: %s", f.Message).WithAction("%s", f.Action)
			case model.SeverityWarning:
				facts.Notes = append(facts.Notes, f.Message)
			}
		}
		for _, f := range p.checkCluster() {
			facts.Notes = append(facts.Notes, f.Message)
		}
		facts.CreatesNetworks, facts.Tunnels = true, d.settings.tunnelInterface != ""
		facts.RestrictsSources = p.restrictsSources()
		local := d.isOnThisMachine(p.Environment)
		if local || d.socket {
			facts.MachineIDs = append(facts.MachineIDs, driverkit.MachineIDs()...)
		}
		if facts.Isolation == model.IsolationVM {
			facts.MachineIDs = nil
			// LXD gives a virtual machine no more CPUs than the host has.
			facts.LargestVM = model.Capacity{MilliCPU: facts.Capacity.MilliCPU, Memory: facts.Capacity.Memory}
		} else if local {
			facts.Limits, err = readLimits()
		}
		return err
	})
	return facts, err
}

// readResources returns the host's capacity, datastores and networks.
func readResources(ctx context.Context, c *lxdapi.Client) (facts model.HostFacts, err error) {
	var resources lxdapi.Resources
	if err := c.Get(ctx, lxdapi.Path("resources"), &resources); err != nil {
		return facts, err
	}
	facts.Capacity.MilliCPU = int64(resources.CPU.Total) * 1000
	facts.Capacity.Memory = int64(resources.Memory.Total)
	facts.MachineIDs = machineIDs(resources)
	if facts.Datastores, err = datastores(ctx, c); err != nil {
		return facts, err
	}
	for _, ds := range facts.Datastores {
		facts.Capacity.Disk += ds.Capacity
	}
	networks, err := lxdapi.List[lxdapi.Network](ctx, c, lxdapi.Path("networks"))
	for _, n := range networks {
		if n.Managed || n.Type == "bridge" {
			facts.Networks = append(facts.Networks, n.Name)
		}
	}
	return facts, err
}

// machineIDs returns those of driverkit.MachineIDs that the API reports. It skips USB cards,
// because management controllers present the same one in every machine.
func machineIDs(r lxdapi.Resources) []string {
	ids := strings.Fields(r.System.UUID)
	for _, card := range r.Network.Cards {
		for _, port := range card.Ports {
			if card.USBAddress == "" && strings.Trim(port.Address, "0:") != "" {
				ids = append(ids, port.Address)
			}
		}
	}
	return ids
}

func datastores(ctx context.Context, c *lxdapi.Client) ([]model.HostDatastore, error) {
	pools, err := storagePools(ctx, c)
	if err != nil {
		return nil, err
	}
	var list []model.HostDatastore
	for _, p := range pools {
		var r lxdapi.StoragePoolResources
		if err := c.Get(ctx, lxdapi.Path("storage-pools", p.Name, "resources"), &r); err != nil {
			return nil, err
		}
		list = append(list, model.HostDatastore{
			Name: p.Name, Type: p.Driver,
			Capacity: int64(r.Space.Total), Free: int64(r.Space.Total - min(r.Space.Used, r.Space.Total)),
		})
	}
	return list, nil
}

// isOnThisMachine checks the daemon's process. The address alone proves nothing: it may be
// forwarded to another machine, and a socket may be mounted into our container.
func (d *Driver) isOnThisMachine(env lxdapi.Environment) bool {
	if !d.local {
		return false
	}

	comm, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", env.ServerPID))
	if err != nil {
		return d.socket && isHidden(env.ServerPID)
	}

	return strings.HasPrefix(strings.TrimSpace(string(comm)), env.Server)
}

// isHidden reports whether another user has a process that /proc does not show, as it does not to the package's service.
func isHidden(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = p.Release() }()

	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrPermission)
}

func readLimits() (map[string]int64, error) {
	limits := map[string]int64{}
	for _, key := range localLimits {
		var err error
		if limits[key], err = readSysctl(key); err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	return limits, nil
}

func readSysctl(key string) (int64, error) {
	data, err := os.ReadFile("/proc/sys/" + strings.ReplaceAll(key, ".", "/"))
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(data)), 10, 64)
}
