package simulation

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// scene is something that keeps data beside the cluster's own.
type scene struct {
	name string
	// opening creates it, and takes a first backup.
	opening  []string
	requests []request
}

var volumeScene = scene{
	name: "volume",
	opening: []string{
		"wait 5s", "pleiad cluster add-on enable db storage", "wait 5s", "kubectl apply", "wait 5s",
		"pleiad cluster backup create db", "wait 5s",
	},
	requests: []request{
		{model.OpRestoreData, "cluster backup restore newest --volume " + claimName, nil, restoreData("cluster", claimName)},
		{model.OpRestore, "cluster backup restore newest --replace-volumes", nil, restoreWithVolumes},
		{model.OpBackUpData, "disk backup create db/" + claimName, nil, backUpVolume},
	},
}

var vmScene = scene{
	name: "vm",
	opening: []string{
		"pleiad vm create box", "pleiad disk create data", "wait 5s", "pleiad vm attach-disk box --disk data", "wait 5s",
		"pleiad vm start box", "wait 5s", "pleiad vm backup create box", "wait 5s",
	},
	requests: []request{
		{model.OpBackUpData, "vm backup create box", nil, onVM(backUpVM)},
		{model.OpBackUpData, "disk backup create data", nil, backUpDisk},
		{model.OpRestoreData, "vm backup restore newest --disk data", nil, restoreData("vm", "data")},
		{model.OpRestoreData, "vm backup restore newest", nil, restoreData("vm", "")},
		{model.OpRestoreData, "disk backup restore newest", nil, restoreData(disks.Kind, "")},
		{"DELETE_DATA_BACKUP", "vm backup delete newest", nil, deleteVMBackup},
		{"START_VM", "vm start box", nil, onVM(startVM)},
		{"STOP_VM", "vm stop box", nil, onVM(stopVM)},
		{"ATTACH_DISK", "vm attach-disk box --disk data", nil, onVM(attachDisk)},
		{"DETACH_DISK", "vm detach-disk box --disk data", nil, onVM(detachDisk)},
		{"DELETE_VM", "vm delete box", nil, onVM(deleteVM)},
	},
}

// openers appear only in the openings of scenes.
var openers = []request{
	{model.OpUpdateCluster, "cluster add-on enable db storage", nil, enableStorage},
	{model.OpCreateVM, "vm create box", nil, createVM},
	{model.OpCreateDisk, "disk create data", nil, createDisk},
}

// allRequests has each command before those that are its prefix.
var allRequests = slices.Concat(volumeScene.requests, vmScene.requests, openers, requests)

func enableStorage(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.AddOns.ChangeAddOns(ctx, w.clusterID, model.AddOnChange{Enable: []string{"storage"}})
}

func restoreWithVolumes(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Backups.RestoreCluster(ctx, w.clusterID, model.ClusterRestoreOperation{BackupID: w.newestBackup(), ReplaceVolumes: true})
}

func backUpVolume(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	id := diskID(w, func(d *model.Disk) bool { return d.VolumeID() == w.app.handle })

	return w.DataBackups.BackUpDisk(ctx, id, model.DataBackupCreateSpec{})
}

// newestData returns the id of the newest data backup of a sort of source. It may still be running.
func newestData(w *world, sourceKind string) (id string) {
	for _, b := range all(w, store.DataBackups) {
		if b.SourceKind == sourceKind {
			id = max(id, b.ID)
		}
	}

	return id
}

func restoreData(sourceKind, part string) sender {
	return func(ctx context.Context, w *world, _ []string) (*model.Task, error) {
		return w.DataRestores.Restore(ctx, newestData(w, sourceKind), model.DataRestoreSpec{Part: part})
	}
}

func deleteVMBackup(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.DataBackups.Delete(ctx, newestData(w, "vm"))
}

// standalone returns the VM "box", or nil.
func standalone(w *world) *model.VM {
	if !w.hasVM {
		return nil
	}

	for _, v := range slices.Backward(all(w, store.VMs)) {
		if v.IsStandalone() {
			return v
		}
	}

	return nil
}

func diskID(w *world, match func(*model.Disk) bool) (id string) {
	for _, d := range all(w, store.Disks) {
		if match(d) {
			id = d.ID
		}
	}

	return id
}

func dataDisk(w *world) model.VMDiskOperation {
	return model.VMDiskOperation{DiskID: diskID(w, func(d *model.Disk) bool { return d.Name == "data" })}
}

func createVM(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	w.hasVM = true
	root := model.AttachedDiskCreateSpec{Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: nodespec.DefaultDiskFlavor, BootDisk: true}

	return w.VMs.CreateVM(ctx, w.in.Project, model.VMCreateSpec{
		Name: "box", Flavor: flavors[0], SourceImageID: w.in.Image, AttachedDisks: []model.AttachedDiskCreateSpec{root},
	})
}

func createDisk(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Disks.CreateDisk(ctx, w.in.Project, model.DiskCreateSpec{
		Name: "data", Kind: model.FlavorPersistentDisk, Flavor: disks.VolumeFlavor().Name, CapacityGB: 1,
	})
}

func backUpDisk(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.DataBackups.BackUpDisk(ctx, dataDisk(w).DiskID, model.DataBackupCreateSpec{})
}

func onVM(send func(ctx context.Context, w *world, id string) (*model.Task, error)) sender {
	return func(ctx context.Context, w *world, _ []string) (*model.Task, error) {
		v := standalone(w)
		if v == nil {
			return nil, errNoSuchObject
		}

		return send(ctx, w, v.ID)
	}
}

func backUpVM(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.DataBackups.BackUpVM(ctx, id, model.DataBackupCreateSpec{})
}

func startVM(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.VMs.StartVM(ctx, id)
}

func stopVM(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.VMs.StopVM(ctx, id)
}

func deleteVM(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.VMs.DeleteVM(ctx, id)
}

func attachDisk(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.VMs.AttachDisk(ctx, id, dataDisk(w))
}

func detachDisk(ctx context.Context, w *world, id string) (*model.Task, error) {
	return w.VMs.DetachDisk(ctx, id, dataDisk(w))
}
