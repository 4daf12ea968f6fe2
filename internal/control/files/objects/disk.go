package objects

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindDisk] = &noun[model.Disk, *manifest.Disk]{
		kind: "persistent-disk", path: "/disks", stored: store.Disks,
		id: func(o *model.Disk) string { return o.ID },
		key: func(v View, d *model.Disk) manifest.Key {
			if d.ClusterID != "" || d.Protected || d.Snapshot {
				return manifest.Key{}
			}
			return v.keyIn(manifest.KindDisk, d.ProjectID, d.Name)
		},
		lookup: func(v View, k manifest.Key) []*model.Disk {
			all := listed(v, store.Disks, "projectId", v.ID(manifest.KindProject, k.In))
			return slices.DeleteFunc(all, func(d *model.Disk) bool { return !strings.EqualFold(d.Name, k.Name) })
		},
		describe: func(v View, disk *model.Disk) *manifest.Disk {
			d := manifest.Carry[manifest.Disk](disk)
			d.Project = v.Path(manifest.KindProject, disk.ProjectID)
			return d
		},
		create: func(v View, d *manifest.Disk) (*Operation, error) {
			spec := manifest.Carry[model.DiskCreateSpec](d)
			spec.Kind, spec.Affinities = model.FlavorPersistentDisk, v.inZone(d.Zone)
			return post(v.projectPath(d.Project)+"/disks", spec), nil
		},
		update: func(_ View, _ *model.Disk, want *manifest.Disk, changed manifest.Differences) (*Operation, error) {
			spec, covered := manifest.CarryChanged[model.DiskResizeOperation](want, changed)
			resize := post("/resize", spec).says("enlarge the disk").removing(covered)
			return cmp.Or(protection(want.DeletionProtection, changed), dataSchedule(want.BackupSchedule, changed), resize), nil
		},
		remove: func(*model.Disk, *manifest.Disk) *Operation { return deletion(model.EffectDataLoss, "delete the disk") },
		fault:  func(d *model.Disk) (string, *Operation) { return faultIf(d.State == model.DiskError, d.Error), nil },
	}
}

// dataSchedule returns the request for the schedule of a VM or a disk, or nil if that has not changed.
func dataSchedule(want *model.DataSchedule, changed manifest.Differences) *Operation {
	schedule := cmp.Or(want, &model.DataSchedule{})
	return request(http.MethodPut, "/backup_schedule", schedule).says("set the backup schedule").removing(changed.In("backups"))
}

func faultIf(failed bool, cause *model.Error) string {
	if !failed {
		return ""
	}
	return cmp.Or(cause, &model.Error{Message: "its state is ERROR"}).Message
}

func (v View) inZone(zone string) []model.LocalitySpec {
	if zone == "" {
		return nil
	}
	return []model.LocalitySpec{{Kind: "availabilityZone", ID: v.ID(manifest.KindZone, zone)}}
}
