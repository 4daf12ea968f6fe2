package deleted

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// source is what a restored cluster gets its data from.
type source struct {
	// dataDisks has those of each group, the newest first. It is empty unless they have all that the cluster needs to start.
	dataDisks map[string][]*model.Disk
	volumes   []*model.Disk
	// backup is set only if there are no dataDisks. restoreTime is its target in the change log.
	backup      *model.ClusterBackup
	restoreTime string
	warnings    []model.Error
	// lostNewest is set if a disk that had the newest data is gone.
	lostNewest bool
}

func (s *Service) sourceOf(kept *model.Remains) (source, error) {
	all, err := disks.Former(s.Store, kept.ID)
	if err != nil {
		return source{}, err
	}

	from := source{dataDisks: map[string][]*model.Disk{}}
	found := 0
	for _, d := range all {
		switch group := d.Former.Group; {
		case !d.Former.DataDisk:
			from.volumes = append(from.volumes, d)
		case slices.Contains(kept.Undo.Newest, d.ID):
			from.dataDisks[group] = slices.Insert(from.dataDisks[group], 0, d)
			found++
		default:
			from.dataDisks[group] = append(from.dataDisks[group], d)
		}
	}

	from.lostNewest = found < len(kept.Undo.Newest)
	canStart := len(from.dataDisks[""])+len(from.dataDisks[model.ServiceGroup]) > 0
	if canStart && kept.Cluster.Restore == nil { // a restore may have left the disks half written
		return from, nil
	}

	if point, err := s.lastSaved(kept.Cluster); err == nil {
		from.backup, from.restoreTime, from.warnings = &point.Backup, point.Time, point.Warnings
	}
	if from.backup != nil || from.lostNewest {
		from.dataDisks = nil // those of workers must not meet other data
	}
	return from, nil
}

// lastSaved returns a cluster's last saved state. If it has none, that is the backup from which it was being created.
func (s *Service) lastSaved(cl *model.Cluster) (model.RestorePoint, error) {
	point, err := s.Backups.LastSaved(cl, "", "")
	if err != nil && cl.Restore != nil {
		return s.Backups.LastSaved(cl, cl.Restore.BackupID, "")
	}
	return point, err
}

// Source says where a deleted cluster would get its data from. It returns "" for other objects.
func (s *Service) Source(id string) (string, error) {
	kept, err := store.Remains.Get(s.Store, id)
	if err != nil || kept.Cluster == nil {
		return "", store.IgnoreNotFound(err)
	}

	from, err := s.sourceOf(kept)
	return from.String(), err
}

func (from source) String() string {
	var parts []string
	if from.backup != nil {
		taken := time.UnixMilli(from.backup.CreatedTime).UTC().Format(time.DateTime)
		parts = append(parts, fmt.Sprintf("backup %s of %s UTC", from.backup.Name, taken))
	}
	if from.restoreTime != "" {
		parts = append(parts, "the change log")
	}

	dataDisks := 0
	for _, group := range from.dataDisks {
		dataDisks += len(group)
	}
	if dataDisks > 0 {
		parts = append(parts, model.Count(dataDisks, "data disk"))
	}
	if len(from.volumes) > 0 {
		parts = append(parts, model.Count(len(from.volumes), "volume"))
	}

	if len(parts) == 0 {
		return "nothing; it would start empty"
	}
	return strings.Join(parts, " and ")
}
