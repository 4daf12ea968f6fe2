package volumes

import (
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The id in a PersistentVolume cannot change. So a disk that a restore has created for an existing one answers to that id.

// Find returns the volume that a cluster knows by an id.
func Find(r store.Reader, clusterID, id string) (*model.Disk, error) {
	return disks.Owned(r, clusterID, diskID(r, clusterID, id))
}

// diskID prefers the disk that really has the id, which its owner may have assigned to the cluster since.
func diskID(r store.Reader, clusterID, id string) string {
	if d, err := store.Disks.Get(r, id); err == nil && d.ClusterID == clusterID {
		return id
	}

	standIns, _, _ := store.Disks.List(r, store.Query{Index: "handle", Value: store.Key(clusterID, id)}) // fails only for an unknown index
	if len(standIns) == 0 {
		return id
	}
	return standIns[len(standIns)-1].ID
}

// Attachment returns the request that gives a node a volume.
func Attachment(diskID string) model.VMDiskOperation {
	return model.VMDiskOperation{DiskID: diskID, Arguments: map[string]string{"path": mountDir + diskID}}
}
