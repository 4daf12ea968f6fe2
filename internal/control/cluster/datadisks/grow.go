package datadisks

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// inUse returns the data disks of a cluster that are not being deleted.
func inUse(r store.Reader, cl *model.Cluster) ([]*model.Disk, error) {
	all, err := ofCluster(r, cl.ID)
	return slices.DeleteFunc(all, func(d *model.Disk) bool { return d.Deleting }), err
}

// Grow reserves quota and space, and starts enlarging a cluster's disks to its DataDiskGB.
func Grow(tx *store.Tx, b tasks.Base, l *ledger.Ledger, cl *model.Cluster) error {
	all, err := inUse(tx, cl)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(d *model.Disk) bool { return d.CapacityGB >= cl.DataDiskGB })
	if err := checkQuota(tx, cl, all); err != nil {
		return err
	}
	for _, d := range all {
		if err := disks.Enlarge(tx, b, l, new(*d), cl.DataDiskGB); err != nil {
			return err
		}
	}
	return nil
}

// checkQuota names what all disks need together, rather than the first one that does not fit.
func checkQuota(r store.Reader, cl *model.Cluster, growing []*model.Disk) error {
	more := model.QuotaLineItem{Key: model.FlavorPersistentDisk + ".capacity", Unit: model.UnitGB}
	for _, d := range growing {
		more.Value += float64(cl.DataDiskGB - d.CapacityGB)
	}
	cost, err := quota.Parse("dataDiskGb", []model.QuotaLineItem{more})
	if err != nil {
		return err
	}
	p, err := store.Projects.Get(r, cl.ProjectID)
	if err != nil {
		return err
	}
	return ledger.CheckQuota(p, cost)
}

// Growth reports whether the hosts have enlarged a cluster's disks. It fails only once none is growing.
func Growth(r store.Reader, cl *model.Cluster) (kind.Progress, error) {
	all, err := inUse(r, cl)
	if err != nil {
		return kind.Progress{}, err
	}
	if i := slices.IndexFunc(all, func(d *model.Disk) bool { return d.GrowingFromGB > 0 }); i >= 0 {
		return kind.Progress{State: model.TaskStarted, Message: fmt.Sprintf("host %s is enlarging the disk of %s", all[i].Host, all[i].Claim)}, nil
	}
	i := slices.IndexFunc(all, func(d *model.Disk) bool { return d.CapacityGB < cl.DataDiskGB })
	if i < 0 {
		return kind.Progress{State: model.TaskCompleted}, nil
	}
	attempts, _, err := store.Tasks.List(r, store.Query{Index: "entityId", Value: all[i].ID})
	cause := model.Errorf(model.CodeConcurrentTask, "it was created in the meantime")
	if len(attempts) > 0 {
		cause = cmp.Or(failureOf(attempts[len(attempts)-1]), cause)
	}
	return kind.Progress{State: model.TaskError, Error: model.Errorf(cause.Code, "the disk of %s still has %d GB: %s", all[i].Claim, all[i].CapacityGB, cause.Message).
		WithAction("remove the cause, and repeat the update; see /manual/use/data-disks on the server")}, err
}

// SettleSize lowers a cluster's DataDiskGB to the size that all its disks have, and stores the cluster.
func SettleSize(tx *store.Tx, cl *model.Cluster) error {
	all, err := inUse(tx, cl)
	if err != nil {
		return err
	}
	for _, d := range all {
		cl.DataDiskGB = min(cl.DataDiskGB, d.CapacityGB)
	}
	return store.Clusters.Put(tx, cl)
}
