package spec

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/volume"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// FlavorLabel chooses the flavor of a container's machine.
	FlavorLabel = "pleiad.flavor"
	// MaxNetworks is how many networks a container can be in.
	MaxNetworks = 16

	maxAliases = 64
	maxSysctls = 64
	ownMachine = "each container has a machine of its own"
)

var sysctlPattern = regexp.MustCompile(`^net(\.[\w-]{1,64}){1,6}=[\w \t,-]{1,255}$`)

// Order is a checked request for a container.
type Order struct {
	// Container has no ids yet, and the names or ids of its networks as the user gave them.
	Container Container
	// Engine is the request for the Engine in the machine.
	Engine container.CreateRequest
	// Size is what the container may use. Either part may be 0.
	Size model.Capacity
	// Volumes say how to create those that do not exist.
	Volumes  []volume.CreateRequest
	Warnings []string

	// passed are the anonymous volumes of other containers that the request names.
	passed []mount.Mount
}

// NewOrder checks a request for a container of an image, and takes it over. The Engine checks the rest.
func NewOrder(name string, r container.CreateRequest, img *image.InspectResponse) (*Order, error) {
	r.HostConfig = cmp.Or(r.HostConfig, &container.HostConfig{})
	host := r.HostConfig
	o := &Order{
		Container: Container{
			Name: name, Image: r.Image, ImageID: img.ID, Labels: map[string]string{}, AutoRemove: host.AutoRemove,
			Hostname: cmp.Or(r.Hostname, PleiadName(name)),
		},
		Engine: r,
		Size:   SizeOf(host.Resources),
	}
	exposed := slices.Collect(maps.Keys(r.ExposedPorts))
	if img.Config != nil {
		maps.Copy(o.Container.Labels, img.Config.Labels)
		for text := range img.Config.ExposedPorts {
			if p, err := network.ParsePort(text); err == nil {
				exposed = append(exposed, p)
			}
		}
	}
	maps.Copy(o.Container.Labels, r.Labels)
	var err error
	o.Container.Ports, err = portsOf(exposed, host)
	err = cmp.Or(err, CheckName("container", name), CheckName("host", o.Container.Hostname), CheckLabels(o.Container.Labels), checkSharing(host))
	if err := cmp.Or(err, o.takeVolumes(), o.takeNetworks(), o.takeSysctls()); err != nil {
		return nil, err
	}
	o.Engine.Image, o.Engine.Hostname = img.ID, o.Container.Hostname
	return o, nil
}

// SizeOf returns the CPU and the memory that limits allow. Either may be 0.
func SizeOf(r container.Resources) model.Capacity {
	const defaultPeriod = 100_000 // microseconds
	size := model.Capacity{MilliCPU: r.NanoCPUs / 1e6, Memory: max(r.Memory, r.MemoryReservation)}
	if r.CPUQuota > 0 {
		size.MilliCPU = r.CPUQuota * 1000 / cmp.Or(r.CPUPeriod, defaultPeriod)
	}
	return size
}

// checkSharing refuses what needs two containers on one machine.
func checkSharing(host *container.HostConfig) error {
	switch {
	case host.NetworkMode.IsContainer():
		return Unsupported("--network container:NAME", ownMachine, "put both containers into one network")
	case host.PidMode.IsContainer(), host.IpcMode.IsContainer():
		return Unsupported("sharing the processes or the memory of another container", ownMachine, "use 'docker exec', or run both programs in one container")
	case len(host.VolumesFrom) > 0:
		return Unsupported("--volumes-from", ownMachine, "name each volume with -v")
	}
	return nil
}

// takeNetworks moves the container's networks into its record, and gives it the machine's network stack.
func (o *Order) takeNetworks() error {
	c, host := &o.Container, o.Engine.HostConfig
	wanted := map[string]*network.EndpointSettings{}
	if c.NetworkMode = string(cmp.Or(host.NetworkMode, network.NetworkDefault)); !IsBuiltIn(c.NetworkMode) {
		wanted[c.NetworkMode] = nil
	}
	if o.Engine.NetworkingConfig != nil {
		maps.Copy(wanted, o.Engine.NetworkingConfig.EndpointsConfig)
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		m, err := NewMembership(name, wanted[name])
		if err != nil {
			return err
		}
		if !IsBuiltIn(name) {
			c.Networks = append(c.Networks, m)
		}
	}
	if len(c.Networks) > MaxNetworks {
		return Invalid("a container can be in at most %d networks (was %d)", MaxNetworks, len(c.Networks))
	}
	if len(host.Links) > 0 && len(c.Networks) == 0 {
		return Unsupported("--link in the default network", "its containers reach each other only at published ports", "run 'docker network create', and use --network")
	}
	for _, server := range host.DNS {
		c.DNS = append(c.DNS, server.WithZone("").String())
	}
	o.Engine.NetworkingConfig, host.Links, host.PortBindings, host.PublishAllPorts = nil, nil, nil, false
	if c.NetworkMode == network.NetworkNone {
		return nil
	}
	host.NetworkMode, host.DNS = network.NetworkHost, []netip.Addr{resolver}
	if len(host.DNSOptions) == 0 { // the names of containers take precedence over search domains
		host.DNSOptions = []string{"ndots:0"}
	}
	return nil
}

// IsBuiltIn reports whether a network is one that every project has.
func IsBuiltIn(name string) bool {
	return name == network.NetworkDefault || slices.Contains(builtIn, name)
}

var builtIn = []string{network.NetworkBridge, network.NetworkHost, network.NetworkNone}

// NewMembership checks a container's settings in a network, which may be nil. The result has no id yet.
func NewMembership(name string, e *network.EndpointSettings) (Membership, error) {
	m := Membership{Network: name}
	if e == nil {
		return m, nil
	}
	if ipam := e.IPAMConfig; ipam != nil && (ipam.IPv4Address.IsValid() || ipam.IPv6Address.IsValid()) {
		return m, Unsupported("choosing a container's address", "its machine gets one from the project's subnet", "reach the container by its name")
	}
	if n := len(e.Aliases) + len(e.Links); n > maxAliases {
		return m, Invalid("a container can have at most %d aliases and links in a network (was %d)", maxAliases, n)
	}
	m.Aliases = e.Aliases
	names := slices.Clone(e.Aliases)
	for _, link := range e.Links {
		target, alias, _ := strings.Cut(strings.TrimPrefix(link, "/"), ":")
		alias = cmp.Or(alias, target)
		m.Links, names = append(m.Links, target+":"+alias), append(names, target, alias)
	}
	for _, alias := range names {
		if err := CheckName("alias", alias); err != nil {
			return m, err
		}
	}
	return m, nil
}

// takeSysctls moves the settings of the network stack to the machine. The Engine refuses them for a stack that it shares.
func (o *Order) takeSysctls() error {
	all := o.Engine.HostConfig.Sysctls
	if len(all) > maxSysctls {
		return Invalid("a container can have at most %d sysctls (was %d)", maxSysctls, len(all))
	}
	o.Container.Sysctls = map[string]string{}
	for name, value := range all {
		if !strings.HasPrefix(name, "net.") || o.Container.NetworkMode == network.NetworkNone {
			continue
		}
		if !sysctlPattern.MatchString(name + "=" + value) {
			return Invalid("invalid sysctl %q: it must look like net.core.somaxconn=1024", model.Clip(name+"="+value))
		}
		o.Container.Sysctls[name] = value
		delete(all, name)
	}
	return nil
}

// takeVolumes finds the volumes that the request names.
func (o *Order) takeVolumes() error {
	host := o.Engine.HostConfig
	mounts := slices.Clone(host.Mounts)
	for _, bind := range host.Binds {
		switch source, target, named := strings.Cut(bind, ":"); {
		case !named:
		case strings.HasPrefix(source, "/"), strings.HasPrefix(target, `\`): // the second is a drive of Windows
			mounts = append(mounts, mount.Mount{Type: mount.TypeBind, Source: source})
		default:
			target, _, _ = strings.Cut(target, ":")
			mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Source: source, Target: target})
		}
	}
	if err := checkDriver(host.VolumeDriver); err != nil {
		return err
	}
	for _, m := range mounts {
		if err := o.takeMount(m); err != nil {
			return err
		}
	}
	if len(o.Volumes) > model.MaxNodeVolumes {
		return Invalid("a container can have at most %d volumes (was %d)", model.MaxNodeVolumes, len(o.Volumes))
	}
	slices.Sort(o.Container.Volumes)
	return nil
}

func (o *Order) takeMount(m mount.Mount) error {
	switch {
	case m.Type == mount.TypeBind:
		return Unsupported(fmt.Sprintf("mounting the path %q", model.Clip(m.Source)), "the container runs on another machine",
			"use a volume, or copy the files with 'docker cp'")
	case m.Type != mount.TypeVolume || m.Source == "" || slices.Contains(o.Container.Volumes, m.Source):
		return nil
	case IsID(m.Source):
		o.passed = append(o.passed, m)
		return nil
	}
	r := volume.CreateRequest{Name: m.Source}
	if options := m.VolumeOptions; options != nil {
		if r.Labels = options.Labels; options.DriverConfig != nil {
			r.Driver, r.DriverOpts = options.DriverConfig.Name, options.DriverConfig.Options
		}
		options.DriverConfig = nil // the Engine's own driver does not know ours
	}
	_, err := DiskOf(r)
	o.Volumes, o.Container.Volumes = append(o.Volumes, r), append(o.Container.Volumes, r.Name)
	return err
}
