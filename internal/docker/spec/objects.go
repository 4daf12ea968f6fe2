package spec

import (
	"cmp"
	_ "crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/volume"
	"github.com/opencontainers/go-digest"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Driver is the name of the only driver of volumes. Clients assume it if users name none.
const Driver = "local"

// defaultVolumeGB is the size of a volume without the option "size".
const defaultVolumeGB = 10

// DiskOf checks a request for a volume, and returns its disk without ids. The flavor is empty unless the request has one.
func DiskOf(r volume.CreateRequest) (*model.Disk, error) {
	if err := cmp.Or(CheckName("volume", r.Name), CheckLabels(r.Labels), checkDriver(r.Driver)); err != nil {
		return nil, err
	}
	d := &model.Disk{Meta: model.Meta{Name: PleiadName(r.Name)}, CapacityGB: defaultVolumeGB}
	for name, value := range r.DriverOpts {
		switch input.Word(strings.ToLower(name)) {
		case "flavor":
			d.Flavor = input.Word(value)
		case "size":
			size, err := input.Gigabytes(value)
			if err != nil {
				return nil, Invalid("the option size of volume %s: %v", r.Name, err)
			}
			if size < 1 || size > model.MaxDiskGB {
				return nil, Invalid("the option size of volume %s must be 1 to %d GB (was %q)", r.Name, model.MaxDiskGB, model.Clip(value))
			}
			d.CapacityGB = int(size)
		default:
			return nil, Unsupported(fmt.Sprintf("the option %q", model.Clip(name)), "volumes are persistent disks", "use only the options size and flavor")
		}
	}
	return d, nil
}

func checkDriver(name string) error {
	if name != "" && name != Driver {
		return Unsupported(fmt.Sprintf("the volume driver %q", model.Clip(name)), "volumes are persistent disks", "leave out the driver")
	}
	return nil
}

// CheckNetwork validates a request for a network.
func CheckNetwork(r network.CreateRequest) error {
	const subnet = "containers get their addresses from the project's subnet"
	switch {
	case IsBuiltIn(r.Name):
		return Conflict("network with name %s already exists", r.Name)
	case r.Driver != "" && r.Driver != network.NetworkBridge:
		return Unsupported(fmt.Sprintf("the network driver %q", model.Clip(r.Driver)), subnet, "leave out the driver")
	case r.IPAM != nil && len(r.IPAM.Config) > 0, r.EnableIPv6 != nil && *r.EnableIPv6:
		return Unsupported("choosing a network's addresses", subnet, "leave them out, and reach containers by their names")
	case r.Internal:
		return Unsupported("an internal network", subnet, "use an ordinary one, whose members are reachable only at their published ports")
	}
	return cmp.Or(CheckName("network", r.Name), CheckLabels(r.Labels))
}

// BuiltInNetworks returns those that every project has.
func BuiltInNetworks(p *model.Project) (all []*Network) {
	for _, name := range builtIn {
		all = append(all, &Network{ID: builtInID(p.ID, name), ProjectID: p.ID, Name: name, CreatedTime: p.CreatedTime})
	}
	return all
}

func builtInID(projectID, name string) string {
	return digest.FromString(projectID + "/" + name).Encoded()
}

// Memberships returns the container's networks, including a built-in one.
func (c *Container) Memberships() []Membership {
	if !IsBuiltIn(c.NetworkMode) {
		return c.Networks
	}
	name := strings.Replace(c.NetworkMode, network.NetworkDefault, network.NetworkBridge, 1)
	return append([]Membership{{Network: name, NetworkID: builtInID(c.ProjectID, name)}}, c.Networks...)
}

// Join adds the container to a network. settings may be nil.
func (c *Container) Join(n *Network, settings *network.EndpointSettings) error {
	m, err := NewMembership(n.Name, settings)
	switch {
	case err != nil:
		return err
	case c.In(n.ID) != nil:
		return Conflict("endpoint with name %s already exists in network %s", c.Name, n.Name)
	case c.NetworkMode == network.NetworkNone:
		return Invalid("container %s has the network none, and cannot join another", c.Name).WithAction("run it again with --network %s", n.Name)
	case len(c.Networks) >= MaxNetworks:
		return Invalid("container %s is already in the maximum of %d networks", c.Name, MaxNetworks)
	}
	m.NetworkID = n.ID
	c.Networks = append(c.Networks, m)
	return nil
}

// Leave removes the container from a network.
func (c *Container) Leave(n *Network) error {
	if c.In(n.ID) == nil {
		return Conflict("container %s is not connected to network %s", c.Name, n.Name)
	}
	c.Networks = slices.DeleteFunc(c.Networks, func(m Membership) bool { return m.NetworkID == n.ID })
	return nil
}
