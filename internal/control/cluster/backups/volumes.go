package backups

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/contents"
	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A backup of a cluster has the claims of its volumes, and the ids by which the cluster knows them.

func claimsOf(r store.Reader, clusterID string) (map[string]string, error) {
	all, _, err := store.Disks.List(r, store.Query{Index: "clusterId", Value: clusterID})

	claims := map[string]string{}
	for _, d := range all {
		if !d.Deleting && !d.IsDataDisk() {
			claims[d.ID] = cmp.Or(d.Claim, d.Name)
		}
	}
	return claims, err
}

// TakeBackVolumes gives a cluster the volumes that were deleted with their claims after a backup, and warns of those that it cannot get.
// Missing quota is an error, unless the restore is urgent.
func (c *Core) TakeBackVolumes(tx *store.Tx, cl *model.Cluster, b *model.ClusterBackup, urgent bool) ([]model.Error, error) {
	claims, err := c.claimsIn(tx, b)
	if err != nil {
		return nil, err
	}

	var gone []string
	for _, id := range slices.Sorted(maps.Keys(claims)) {
		has, err := c.takeBack(tx, cl, b.ClusterID, id)
		if urgent {
			err = ignore(err, model.CodeQuotaError)
		}
		if err != nil {
			return nil, err
		}
		if !has && !contents.Has(tx, b.ID, id) {
			gone = append(gone, claims[id])
		}
	}
	if len(gone) == 0 {
		return nil, nil
	}

	warning := model.Errorf(model.CodeVolumesGone, "backup %s has claims whose volumes the cluster no longer has: %s", b.Name, some(gone)).
		WithAction("if 'pleiad deleted list' or 'pleiad disk list' shows one, restore it and run 'pleiad disk assign DISK --cluster %s'; "+
			"otherwise delete its claim, and create it again", cl.Name)
	return []model.Error{*warning}, nil
}

// claimsIn returns those of a backup by the ids of their volumes. For a backup of v0.6.0, it knows only those of kept volumes.
func (c *Core) claimsIn(tx *store.Tx, b *model.ClusterBackup) (map[string]string, error) {
	hidden, err := Secrets.Get(tx, b.ID)
	if err != nil {
		return nil, err
	}
	if hidden.Volumes != nil {
		return hidden.Volumes, nil
	}

	claims := map[string]string{}
	all, err := ledger.Kept(c.Store, store.Query{})
	for _, kept := range all {
		existed := kept.ID < b.ID && kept.Undo.Since > b.CreatedTime // ids grow with time
		if d := kept.Disk; existed && d != nil && d.ClusterID == b.ClusterID && !d.IsDataDisk() {
			claims[d.ID] = cmp.Or(d.Claim, d.Name)
		}
	}
	return claims, err
}

// takeBack reports whether a cluster has a volume in the end. ownerID is the cluster that had it. An error about quota changes nothing.
func (c *Core) takeBack(tx *store.Tx, cl *model.Cluster, ownerID, id string) (bool, error) {
	d, err := store.Disks.Get(tx, id)
	switch standIn, _ := volumes.Find(tx, cl.ID, id); { // nil if there is none
	case standIn != nil && standIn.ID != id:
		return true, nil
	case err == nil && d.Deleting && d.Undo.IsSet():
		return false, model.Errorf(model.CodeConcurrentTask, "volume %s is being deleted", d.Name).WithAction("try again in a moment")
	case !errors.Is(err, store.ErrNotFound):
		return err == nil && d.ClusterID == cl.ID && !d.Deleting, err
	}

	// One that a user has taken from the cluster, and deleted later, is not the cluster's to take.
	kept, err := store.Remains.Get(tx, id)
	if err != nil || kept.Purged != "" || kept.Disk.ClusterID != ownerID {
		return false, store.IgnoreNotFound(err)
	}

	if d, err = disks.Reclaim(tx, c.Clusters.Ledger, id, cl.ProjectID); err != nil {
		return false, err
	}
	d.SetCluster(cl)
	return true, store.Disks.Put(tx, d)
}

// newerVolumes warns of the volumes whose claims a backup does not have. They stay with the cluster,
// because restoring a later backup brings their claims back.
func newerVolumes(r store.Reader, b *model.ClusterBackup) ([]model.Error, error) {
	all, _, err := store.Disks.List(r, store.Query{Index: "clusterId", Value: b.ClusterID})
	var names []string
	for _, d := range all {
		if d.VolumeID() > b.ID && !d.Deleting && !d.IsDataDisk() { // ids grow with time
			names = append(names, fmt.Sprintf("%s (%s)", d.ID, cmp.Or(d.Claim, d.Name)))
		}
	}
	if len(names) == 0 {
		return nil, err
	}
	warning := model.Errorf(model.CodeVolumesWithoutClaim, "volumes that are newer than backup %s lose their claims, but still use quota: %s", b.Name, some(names)).
		WithAction("create a PersistentVolume for each, or remove it with 'pleiad disk unassign DISK' and 'pleiad disk delete DISK'")
	return []model.Error{*warning}, nil
}

// some joins the first of many names.
func some(names []string) string {
	const maxNamed = 20
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}
