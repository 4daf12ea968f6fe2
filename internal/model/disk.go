package model

import (
	"cmp"
	"strings"
)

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
	Volume    string   `json:"volume,omitempty" client:"-" doc:"Id of the disk on its host."`
	// ClusterID and ClusterName are set while the disk is a volume of a cluster. Claim outlives the cluster.
	ClusterID   string `json:"clusterId,omitempty" doc:"Cluster that manages the disk as one of its volumes."`
	ClusterName string `json:"clusterName,omitempty"`
	Claim       string `json:"claim,omitempty" doc:"CLUSTER/NAMESPACE/NAME of the claim or volume snapshot that the disk was created for. CLUSTER is the last one that had the disk. For a data disk, it is CLUSTER/NODE."`
	SourceID    string `json:"sourceId,omitempty" doc:"Disk that this one was copied from. It may have been deleted since."`
	Snapshot    bool   `json:"snapshot,omitempty" doc:"Whether the disk is a snapshot, which can be cloned but not attached or resized."`
	// NodeID is set while the disk is a data disk of its cluster.
	NodeID        string   `json:"nodeId,omitempty" doc:"Node that has the disk as its data disk, or gets it once its predecessor is deleted."`
	Blank         bool     `json:"blank,omitempty" client:"-" doc:"Whether the disk is a data disk that has never been attached."`
	Data          DiskData `json:"data,omitzero" client:"-"`
	SetAsideUntil int64    `json:"setAsideUntil,omitempty" doc:"Set if a cluster has given the disk up, but it may have the only copy of some data. It takes no quota, and is deleted at this time unless somebody attaches, assigns or resizes it. Milliseconds since the Unix epoch."`
	// Noisy is set until a new disk of a host with NoisyDisks has been attached, and so cleared.
	Noisy bool `json:"noisy,omitempty" client:"-"`
	// Protected is set when a cluster leaves the disk behind, until an owner assigns or unassigns it.
	Protected    bool     `json:"protected,omitempty" doc:"Whether only owners may use, change and delete the disk, because it has the data of a former cluster."`
	FormerOwners []string `json:"formerOwners,omitempty" doc:"Owners of that cluster. They own a protected disk while they contribute to its project."`
	// Former lets the restore of that cluster take the disk back.
	Former FormerCluster `json:"former,omitzero" client:"-"`
	// RestoredFrom is the id that the disk had before its deletion was undone.
	RestoredFrom string `json:"restoredFrom,omitempty" client:"-"`
	// GrowingFromGB is the previous capacity, until the host has enlarged the disk.
	GrowingFromGB int `json:"growingFromGb,omitempty"`
	// Moving is the target while the disk is being copied to the host of a VM.
	Moving *DiskPlace `json:"moving,omitempty" client:"-"`
	// Left is the previous location, until the copy there has been deleted.
	Left *DiskPlace `json:"left,omitempty" client:"-"`

	BackupSchedule DataSchedule  `json:"backupSchedule,omitzero"`
	LastBackup     BackupOutcome `json:"lastBackup,omitzero"`
	// Handle is the id by which the disk's cluster knows it, if a restore has put it in the place of another disk.
	Handle  string  `json:"handle,omitempty" client:"-"`
	Scratch Scratch `json:"scratch,omitzero" client:"-"`
	// HeldBy is the backup or the restore that keeps the disk from being attached or changed.
	HeldBy string `json:"heldBy,omitempty" client:"-"`

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the disk."`

	// Deleting is set when the disk must be deleted.
	Deleting   bool        `json:"deleting,omitempty"`
	Undo       Undo        `json:"undo,omitzero" client:"-"`
	Error      *Error      `json:"error,omitempty"`
	Conditions []Condition `json:"conditions,omitempty"`
}

// CodeDiskSetAside warns that a cluster has given up a data disk, which stays because it may have the only copy of some data.
const CodeDiskSetAside Code = "DiskSetAside"

// DiskData says which of its cluster's data a data disk holds. The disks of v0.6.0 and earlier have the
// zero value, and so count as holding the data.
type DiskData struct {
	Empty      bool   `json:"empty,omitempty" doc:"Whether no node has served from the disk yet, or its node has moved its share to the others."`
	Generation int64  `json:"generation,omitempty" doc:"The cluster's dataGeneration when a node last served from the disk."`
	Group      string `json:"group,omitempty" doc:"Group of that node. It is empty for the control plane."`
	Sharded    bool   `json:"sharded,omitempty" doc:"Whether the disk has a share of the data, so that no other disk is a copy of it."`
}

// HasData reports whether a node may have served from the disk.
func (d *Disk) HasData() bool { return !d.Blank && !d.Data.Empty }

// Replicates reports whether a data disk has the same data as another of its cluster. A worker has a copy
// of what the control plane has, but cannot take its place.
func (d *Disk) Replicates(other *Disk) bool {
	inUse := d.ID != other.ID && d.ClusterID == other.ClusterID && len(d.VMs) > 0
	sameRole := d.Data.Group == other.Data.Group || d.Data.Group == "" && other.Data.Group != ServiceGroup
	isShare := d.Data.Sharded || other.Data.Sharded
	return inUse && sameRole && !isShare && d.HasData() && d.Data.Generation == other.Data.Generation
}

// IsSetAside reports whether the disk only waits for its deletion, and so keeps nothing else from being deleted.
func (d *Disk) IsSetAside() bool { return d.SetAsideUntil != 0 }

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

// IsScratch reports whether the disk belongs to a running backup or restore.
func (d *Disk) IsScratch() bool { return d.Scratch.JobID != "" }

// IsVolume reports whether the disk belongs to the storage driver of a cluster.
func (d *Disk) IsVolume() bool { return d.ClusterID != "" && !d.IsDataDisk() }

// VolumeID returns the id by which a cluster knows the disk.
func (d *Disk) VolumeID() string { return cmp.Or(d.Handle, d.ID) }

// ClaimName returns NAMESPACE/NAME of the claim that the disk was created for, or "".
func (d *Disk) ClaimName() string {
	_, claim, _ := strings.Cut(d.Claim, "/")
	return claim
}

// IsDataDisk reports whether the disk belongs to a node of its cluster, rather than to the cluster's storage driver.
func (d *Disk) IsDataDisk() bool { return d.NodeID != "" }

// SetCluster records that the disk belongs to a cluster, or to none if cl is nil. The rest of the claim
// stays, because a copy of a cluster has the same claims.
func (d *Disk) SetCluster(cl *Cluster) {
	d.Protected, d.FormerOwners, d.Former = false, nil, FormerCluster{}
	if cl == nil {
		d.ClusterID, d.ClusterName, d.NodeID, d.Blank = "", "", "", false
		d.Data = DiskData{}
		return
	}
	d.ClusterID, d.ClusterName = cl.ID, cl.Name
	if _, claim, ok := strings.Cut(d.Claim, "/"); ok {
		d.Claim = cl.Name + "/" + claim
	}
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

	DeletionProtection bool `json:"deletionProtection,omitempty" doc:"Refuse to delete the disk."`
}

// MaxDiskGB is the largest capacity of a disk.
const MaxDiskGB = 65536

// DiskResizeOperation enlarges a persistent disk.
type DiskResizeOperation struct {
	CapacityGB int `json:"capacityGb" minimum:"1" maximum:"65536"`
}

// DiskCopySpec creates a clone or a snapshot of a persistent disk.
type DiskCopySpec struct {
	Name       string `json:"name"`
	Snapshot   bool   `json:"snapshot,omitempty" doc:"Make the copy a snapshot, which can be cloned but not attached or resized."`
	CapacityGB int    `json:"capacityGb,omitempty" minimum:"1" maximum:"65536" doc:"Default: the capacity of the source."`
}

// DiskAssignOperation gives a persistent disk to a cluster, or takes it back.
type DiskAssignOperation struct {
	ClusterID string `json:"clusterId,omitempty" doc:"Omit it to take the disk from its cluster."`
}
