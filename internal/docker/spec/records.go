// Package spec translates Docker's requests into what Pleiad stores and into the plans of machines, and
// the stored records back into Docker's answers.
//
// A container uses its machine's own network stack, so the two have one address. Docker's networks are
// therefore only lists of members: the machine's firewall admits them, and its resolver knows their names.
//
// The package is pure.
package spec

import (
	"slices"
)

// Container is the record of a machine and of its one container. The Engine in the machine keeps the
// container's configuration, state and logs. A machine that only runs an errand, such as a pull, has a record without a name.
type Container struct {
	MachineID string `json:"machineId"`
	ProjectID string `json:"projectId"`
	Name      string `json:"name,omitempty"`
	// ID is empty until the Engine has created the container.
	ID          string `json:"id,omitempty"`
	CreatedTime int64  `json:"createdTime"`
	// HeldUntil keeps a machine without a container from being deleted, because a request still uses it.
	HeldUntil int64 `json:"heldUntil,omitempty"`
	// Image is the name that the user gave.
	Image      string            `json:"image,omitempty"`
	ImageID    string            `json:"imageId,omitempty"`
	Labels     map[string]string `json:"labels,omitempty"`
	AutoRemove bool              `json:"autoRemove,omitempty"`
	// Volumes are the names of those that are persistent disks.
	Volumes []string `json:"volumes,omitempty"`
	// Anonymous are those of them that "docker rm --volumes" removes.
	Anonymous []string `json:"anonymous,omitempty"`

	Hostname    string            `json:"hostname,omitempty"`
	NetworkMode string            `json:"networkMode,omitempty"`
	Networks    []Membership      `json:"networks,omitempty"`
	Ports       []Port            `json:"ports,omitempty"`
	DNS         []string          `json:"dns,omitempty"`
	Sysctls     map[string]string `json:"sysctls,omitempty"`
}

// Membership is a container's place in a network that a user has created.
type Membership struct {
	Network   string   `json:"network"`
	NetworkID string   `json:"networkId"`
	Aliases   []string `json:"aliases,omitempty"`
	// Links give other members a further name, for this container only. Each is NAME:ALIAS.
	Links []string `json:"links,omitempty"`
}

// Port is one that a container exposes.
type Port struct {
	Protocol string `json:"protocol"`
	Private  int    `json:"private"`
	// Public is the port at the machine's address, or 0 if it is not published.
	Public int `json:"public,omitempty"`
}

// Network is one that a user has created.
type Network struct {
	ID          string            `json:"id"`
	ProjectID   string            `json:"projectId"`
	Name        string            `json:"name"`
	CreatedTime int64             `json:"createdTime"`
	Labels      map[string]string `json:"labels,omitempty"`
}

// Volume is Docker's view of a persistent disk.
type Volume struct {
	DiskID    string            `json:"diskId"`
	ProjectID string            `json:"projectId"`
	Name      string            `json:"name"`
	Labels    map[string]string `json:"labels,omitempty"`
	Options   map[string]string `json:"options,omitempty"`
	// FormerName is set while the disk is deleted, but can be restored. Name is then the disk's id, so that the name is free.
	FormerName string `json:"formerName,omitempty"`
}

// In returns the container's membership of a network, or nil.
func (c *Container) In(networkID string) *Membership {
	if i := slices.IndexFunc(c.Networks, func(m Membership) bool { return m.NetworkID == networkID }); i >= 0 {
		return &c.Networks[i]
	}
	return nil
}

// Names returns all by which the other members of a network find the container.
func (c *Container) Names(m Membership) []string {
	names := slices.Concat([]string{c.Name, ShortID(c.ID), c.Hostname}, m.Aliases)
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// ShortID returns the part of an id that Docker's clients show.
func ShortID(id string) string { return id[:min(len(id), 12)] }
