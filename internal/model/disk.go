package model

// DiskState is the state of a persistent disk.
type DiskState string

// States of a persistent disk, as in Photon's API.
const (
	DiskCreating DiskState = "CREATING"
	DiskDetached DiskState = "DETACHED"
	DiskAttached DiskState = "ATTACHED"
	DiskError    DiskState = "ERROR"
)

// Disk is a persistent disk. Its content outlives the VMs that it is attached to.
type Disk struct {
	Meta
	State      DiskState       `json:"state"`
	Flavor     string          `json:"flavor"`
	Cost       []QuotaLineItem `json:"cost"`
	CapacityGB int             `json:"capacityGb"`
	Datastore  string          `json:"datastore,omitempty"`
	// VMs has the id of the VM that the disk is attached to, or being attached to.
	VMs       []string `json:"vms"`
	ProjectID string   `json:"projectId"`
	Host      string   `json:"host,omitempty" doc:"Name of the host, or its address if it has no name."`
	HostID    string   `json:"hostId,omitempty"`
	Volume    string   `json:"volume,omitempty" doc:"Id of the disk on its host."`
	// Moving is the target while the disk is being copied to the host of a VM.
	Moving *DiskPlace `json:"moving,omitempty"`
	// Left is the previous location, until the copy there has been deleted.
	Left *DiskPlace `json:"left,omitempty"`
	// Deleting is set when the disk must be deleted.
	Deleting   bool        `json:"deleting,omitempty"`
	Error      *Error      `json:"error,omitempty"`
	Conditions []Condition `json:"conditions,omitempty"`
}

// DiskPlace is the location of a disk.
type DiskPlace struct {
	Host      string `json:"host"`
	HostID    string `json:"hostId"`
	Datastore string `json:"datastore,omitempty"`
	// Volume is the id of this copy on the host. Ids are never reused, so a delayed
	// operation on an old copy cannot affect a new one.
	Volume string `json:"volume,omitempty"`
}

// Place returns the disk's current location.
func (d *Disk) Place() DiskPlace {
	return DiskPlace{Host: d.Host, HostID: d.HostID, Datastore: d.Datastore, Volume: d.Volume}
}

// SetPlace sets the disk's current location.
func (d *Disk) SetPlace(p DiskPlace) {
	d.Host, d.HostID, d.Datastore, d.Volume = p.Host, p.HostID, p.Datastore, p.Volume
}

// Reserved returns the host capacity that the disk uses.
func (d *Disk) Reserved() Capacity { return Capacity{Disk: int64(d.CapacityGB) << 30} }

// DiskCreateSpec creates a persistent disk.
type DiskCreateSpec struct {
	Name       string         `json:"name"`
	Kind       string         `json:"kind" enum:"persistent-disk,persistent"`
	Flavor     string         `json:"flavor"`
	CapacityGB int            `json:"capacityGb" minimum:"1" maximum:"65536"`
	Tags       []string       `json:"tags,omitempty" maxItems:"100"`
	Affinities []LocalitySpec `json:"affinities,omitempty" maxItems:"100" doc:"Place the disk on the host of this vm, or on this datastore, host or availabilityZone."`
}
