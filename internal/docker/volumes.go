package docker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/moby/moby/api/types/volume"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// anonymousLabel marks a volume that was created without a name, as in the Engine.
const anonymousLabel = "com.docker.volume.anonymous"

// disk is a volume with its persistent disk.
type disk struct {
	*spec.Volume
	record *model.Disk
}

// disksOf returns the volumes of a project whose disks exist.
func disksOf(q *request) (all []disk) {
	for _, v := range inProject(q.Store, volumes, q.projectID) {
		if d, err := store.Disks.Get(q.Store, v.DiskID); err == nil && !d.Deleting {
			all = append(all, disk{v, d})
		}
	}
	return all
}

func findVolume(q *request, name string) (disk, error) {
	for _, d := range disksOf(q) {
		if d.Name == name {
			return d, nil
		}
	}
	return disk{}, model.Errorf(model.CodeNotFound, "get %s: no such volume", model.Clip(name)) // as the Engine says it
}

// usersOfVolume returns the names of the containers that mount a volume when they run.
func usersOfVolume(q *request, name string) (all []string) {
	for _, m := range members(q.Store, q.projectID) {
		if slices.Contains(m.Volumes, name) {
			all = append(all, m.Name)
		}
	}
	return all
}

// hostsOfVolumes returns the hosts on which the first of the volumes that exists needs no copy.
func hostsOfVolumes(q *request, names []string) []string {
	for _, name := range names {
		if d, err := findVolume(q, name); err == nil {
			return ledger.HostsOf(q.Store, d.record)
		}
	}
	return nil
}

func listVolumes(_ context.Context, q *request) error {
	f, err := q.filters("name", "label", "driver", "dangling")
	if err != nil {
		return err
	}
	list := volume.ListResponse{Volumes: []volume.Volume{}}
	for _, d := range disksOf(q) {
		if f.Matches("name", d.Name) && f.HasLabels(d.Labels) && f.Is("driver", spec.Driver) && f.Flag("dangling", usersOfVolume(q, d.Name) == nil) {
			list.Volumes = append(list.Volumes, d.Describe(d.record))
		}
	}
	return q.answer(http.StatusOK, list)
}

func inspectVolume(_ context.Context, q *request) error {
	d, err := findVolume(q, q.name)
	if err != nil {
		return err
	}
	return q.answer(http.StatusOK, d.Describe(d.record))
}

func createVolume(ctx context.Context, q *request) error {
	var asked volume.CreateRequest
	if err := q.decode(&asked); err != nil {
		return err
	}
	if asked.Name == "" {
		labels := map[string]string{anonymousLabel: ""}
		maps.Copy(labels, asked.Labels)
		asked.Name, asked.Labels = randomName("volume"), labels
	}
	q.describe(asked.Name)
	if spec.IsID(asked.Name) { // a container would take it for an anonymous volume
		return spec.Invalid("invalid volume name %s: it looks like an id", asked.Name).WithAction("choose a shorter name")
	}
	d, err := ensureVolume(ctx, q, asked)
	if err != nil {
		return err
	}
	return q.answer(http.StatusCreated, d.Describe(d.record))
}

// ensureVolume returns the volume with a name. It creates one that does not exist, near an object if there is one.
func ensureVolume(ctx context.Context, q *request, asked volume.CreateRequest, near ...model.LocalitySpec) (disk, error) {
	wanted, err := spec.DiskOf(asked)
	if err != nil {
		return disk{}, err
	}
	unlock, err := q.volumeLocks.lock(ctx, store.Key(q.projectID, asked.Name))
	if err != nil {
		return disk{}, err
	}
	defer unlock()
	if d, err := findVolume(q, asked.Name); err == nil {
		return d, nil
	}
	if wanted.Flavor == "" {
		if wanted.Flavor, err = defaultDiskFlavor(ctx, q); err != nil {
			return disk{}, err
		}
	}
	wanted.Meta, wanted.ProjectID = q.NewMeta(disks.Kind, wanted.Name), q.projectID
	service := *q.control.Disks
	service.Writer = alongWith{q.writer, func(tx *store.Tx) error {
		if old := named(tx, volumes, q.projectID, asked.Name); old != nil {
			if err := followDisk(tx, old.DiskID); err != nil {
				return err
			}
		}
		return volumes.Put(tx, &spec.Volume{DiskID: wanted.ID, ProjectID: q.projectID, Name: asked.Name, Labels: asked.Labels, Options: asked.DriverOpts})
	}}
	err = tasks.Run(ctx, q.Store, func() (*model.Task, error) {
		return service.Create(ctx, wanted, placement.Node{Needs: []model.Capability{model.CapabilityStandaloneVMs}}, near...)
	})
	if err != nil {
		if d, gone := store.Disks.Get(q.Store, wanted.ID); gone == nil && d.State == model.DiskError {
			_ = deleteDisk(ctx, q, wanted.ID) // the first error matters more
		}
		return disk{}, err
	}
	return findVolume(q, asked.Name)
}

// defaultDiskFlavor returns the flavor that the volumes of clusters have too.
func defaultDiskFlavor(ctx context.Context, q *request) (string, error) {
	flavor := disks.VolumeFlavor()
	if _, err := q.control.Tenancy.CreateFlavor(ctx, flavor); err != nil && !errors.Is(err, model.ErrorOf(model.CodeNameTaken)) {
		return "", err
	}
	return flavor.Name, nil
}

// followDisk frees the name of a volume whose disk is deleted. The record stays for as long as that can be undone, and then
// belongs to the restored disk.
func followDisk(tx *store.Tx, diskID string) error {
	v, err := volumes.Get(tx, diskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	d, err := store.Disks.Get(tx, diskID)
	if store.IgnoreNotFound(err) != nil || err == nil && !d.Deleting {
		return err
	}
	_, err = store.Deleted.Get(tx, diskID)
	if store.IgnoreNotFound(err) != nil {
		return err
	}

	name := cmp.Or(v.FormerName, v.Name)
	if mayReturn := d != nil || err == nil; mayReturn {
		if v.FormerName != "" {
			return nil
		}
		v.Name, v.FormerName = diskID, name
		return volumes.Put(tx, v)
	}

	if err := volumes.Delete(tx, diskID); err != nil {
		return err
	}
	return reinstate(tx, *v, name)
}

// reinstate makes the disk that was restored from that of a volume a volume again, under the disk's name if that differs.
func reinstate(tx *store.Tx, v spec.Volume, name string) error {
	all := inProject(tx, store.Disks, v.ProjectID)
	i := slices.IndexFunc(all, func(d *model.Disk) bool { return d.RestoredFrom == v.DiskID })
	if i < 0 {
		return nil
	}

	if all[i].Name != spec.PleiadName(name) {
		name = all[i].Name
	}
	if named(tx, volumes, v.ProjectID, name) != nil {
		name = all[i].ID
	}

	v.DiskID, v.Name, v.FormerName = all[i].ID, name, ""
	return volumes.Put(tx, &v)
}

func removeVolume(ctx context.Context, q *request) error {
	d, err := findVolume(q, q.name)
	if err != nil && !q.flag("force") {
		return err
	}
	if err == nil {
		if users := usersOfVolume(q, d.Name); users != nil {
			return spec.Conflict("remove %s: volume is in use - %v", d.Name, users).WithAction("remove these containers first")
		}
		if err := deleteDisk(ctx, q, d.DiskID); err != nil {
			return err
		}
	}
	return q.answer(http.StatusNoContent, nil)
}

func deleteDisk(ctx context.Context, q *request, id string) error {
	if _, err := settledDisk(ctx, q, id); err != nil {
		return err
	}
	return tasks.Run(ctx, q.Store, func() (*model.Task, error) { return q.control.Disks.DeleteDisk(ctx, id) })
}

func pruneVolumes(ctx context.Context, q *request) error {
	const onlyAnonymousFrom = 42 // the version of the API
	f, prunable, err := pruneFilter(q, "all")
	if err != nil {
		return err
	}
	all := q.minor < onlyAnonymousFrom || !f.Flag("all", false)
	report := volume.PruneReport{VolumesDeleted: []string{}}
	for _, d := range disksOf(q) {
		_, anonymous := d.Labels[anonymousLabel]
		if (all || anonymous) && usersOfVolume(q, d.Name) == nil && prunable(d.Labels, d.record.CreatedTime) && deleteDisk(ctx, q, d.DiskID) == nil {
			report.VolumesDeleted = append(report.VolumesDeleted, d.Name)
			report.SpaceReclaimed += uint64(d.record.Reserved().Disk)
		}
	}
	return q.answer(http.StatusOK, report)
}
