package model

import (
	"cmp"
	"slices"
)

// ConditionMoved exists, and is False, while a standalone VM cannot leave a host that is being evacuated.
const ConditionMoved = "Moved"

// Relocation is what Pleiad needs to move a standalone VM to another host.
type Relocation struct {
	// Affinities and AntiAffinities are those that the VM was created with.
	Affinities     []LocalitySpec `json:"affinities,omitempty"`
	AntiAffinities []LocalitySpec `json:"antiAffinities,omitempty"`
	// Move is nil unless the VM is moving.
	Move *VMMove `json:"move,omitempty"`
	// FailedIn is the task of the last evacuation in which a move has failed.
	FailedIn string `json:"failedIn,omitempty"`
}

// VMMove is a move in progress. The VM has capacity on two hosts, and may run only on the one that its record names.
type VMMove struct {
	// Evacuation is the id of the task that wants the move.
	Evacuation string `json:"evacuation"`
	// Other is the copy until that is complete, and then the original.
	Other    VMPlace `json:"other"`
	Failures int     `json:"failures,omitempty"`
	// Settled is set when the copying is over. With an Error, the VM stays where it was.
	Settled bool   `json:"settled,omitempty"`
	Error   *Error `json:"error,omitempty"`
}

// VMPlace is all that differs between a VM and its copy.
type VMPlace struct {
	Host      string `json:"host"`
	HostID    string `json:"hostId"`
	Datastore string `json:"datastore,omitempty"`
	// Networks has the host's network for each interface.
	Networks []string `json:"networks,omitempty"`
	// InstanceID and Disks, the ids of the VM's OwnDisks, are empty until the copying begins.
	InstanceID string   `json:"instanceId,omitempty"`
	Disks      []string `json:"disks,omitempty"`
}

// Instance returns the id by which the VM's host knows it.
func (v *VM) Instance() string { return cmp.Or(v.InstanceID, v.ID) }

// OwnDisks returns the ephemeral disks, except the boot disk.
func (v *VM) OwnDisks() (own []*AttachedDisk) {
	for i := range v.AttachedDisks {
		if d := &v.AttachedDisks[i]; d.Kind == FlavorEphemeralDisk && !d.BootDisk {
			own = append(own, d)
		}
	}
	return own
}

// Place returns where the VM is.
func (v *VM) Place() VMPlace {
	p := VMPlace{Host: v.Host, HostID: v.HostID, Datastore: v.Datastore, InstanceID: v.Instance()}
	for _, n := range v.Networks {
		p.Networks = append(p.Networks, n.Network)
	}
	for _, d := range v.OwnDisks() {
		p.Disks = append(p.Disks, d.ID)
	}
	return p
}

// At returns the record that the VM would have in another place.
func (v *VM) At(p VMPlace) *VM {
	moved := *v
	moved.Host, moved.HostID, moved.Datastore, moved.InstanceID = p.Host, p.HostID, p.Datastore, p.InstanceID
	moved.Networks, moved.AttachedDisks = slices.Clone(v.Networks), slices.Clone(v.AttachedDisks)
	for i, name := range p.Networks {
		moved.Networks[i].Network = name
	}
	own := moved.OwnDisks()
	for i, id := range p.Disks {
		own[i].ID = id
	}
	return &moved
}

// OtherCopy returns what a moving VM holds on its second host: capacity and its own disks, but no addresses.
func (v *VM) OtherCopy() *VM {
	at := v.At(v.Relocation.Move.Other)
	return &VM{
		Meta: v.Meta, State: VMStopped, ProjectID: v.ProjectID, Reserved: v.Reserved,
		Host: at.Host, HostID: at.HostID, Datastore: at.Datastore, InstanceID: at.InstanceID,
		AttachedDisks: slices.DeleteFunc(at.AttachedDisks, func(d AttachedDisk) bool { return d.Kind == FlavorPersistentDisk }),
	}
}
