package model

// A volume is a persistent disk that belongs to a cluster. The cluster's storage driver manages
// it with the documents in this file, which reveal nothing about hosts or the project.

// VolumesPath is where the API serves the storage drivers of clusters.
const VolumesPath = "/cluster/v1/volumes"

// MaxNodeVolumes is the most volumes that a node can have. It is what fits on vSphere's SCSI
// controller next to the root disk.
const MaxNodeVolumes = 14

// Volume is a volume, or a snapshot of one.
type Volume struct {
	ID          string `json:"id"`
	CreatedTime int64  `json:"createdTime"`
	CapacityGB  int    `json:"capacityGb"`
	Snapshot    bool   `json:"snapshot,omitempty"`
	SourceID    string `json:"sourceId,omitempty"`
	// Node is the name of the node that the volume is attached to.
	Node string `json:"node,omitempty"`
	// The node finds a block device whose serial number ends with Serial or, if that is empty,
	// a file system that is mounted at Path.
	Serial string `json:"serial,omitempty"`
	Path   string `json:"path,omitempty"`
}

// VolumeCreateSpec creates a volume or a snapshot, unless the cluster has one with that name.
type VolumeCreateSpec struct {
	Name string `json:"name"`
	// Claim is the NAMESPACE/NAME of the object that asks for the volume.
	Claim  string `json:"claim,omitempty"`
	Flavor string `json:"flavor,omitempty"`
	// CapacityGB may be 0 for a copy, which then has the size of its source.
	CapacityGB int    `json:"capacityGb,omitempty"`
	Snapshot   bool   `json:"snapshot,omitempty"`
	SourceID   string `json:"sourceId,omitempty"`
	// Node is the name of the node that will use the volume first, if that is known.
	Node string `json:"node,omitempty"`
}

// VolumeAttachment names the node that a volume is attached to or detached from.
type VolumeAttachment struct {
	Node string `json:"node"`
}
