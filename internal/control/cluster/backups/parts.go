package backups

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// newParts returns the parts of a new backup, or nil if it has only the first.
func newParts(first string, others []string) (parts []model.ClusterBackupPart) {
	if len(others) == 0 {
		return nil
	}

	for _, id := range slices.Concat([]string{first}, others) {
		parts = append(parts, model.ClusterBackupPart{NodeID: id})
	}
	return parts
}

// setSize records how much of a part has arrived.
func setSize(b *model.ClusterBackup, part int, size int64) {
	if len(b.Parts) == 0 {
		b.Size = size
		return
	}

	b.Size += size - b.Parts[part].Size
	b.Parts = slices.Clone(b.Parts)
	b.Parts[part].Size = size
}

// hasSentPart reports whether a running backup needs nothing more from one of several nodes.
func hasSentPart(r store.Reader, backupID, nodeID string) bool {
	b, err := store.ClusterBackups.Get(r, backupID)
	return err == nil && b.AllParts()[b.PartOf(nodeID)].IsReceived()
}

// receivePart records a stored part. If it was the last one, it returns the backup, all of which this replica then has.
func (s *Service) receivePart(ctx context.Context, nodeID, id string, size int64) (whole *model.ClusterBackup, _ error) {
	err := s.Update(ctx, func(tx *store.Tx) (err error) {
		if whole, err = assigned(tx, nodeID, id); err != nil {
			return err
		}

		part := whole.PartOf(nodeID)
		if whole.Parts[part].IsReceived() {
			return nil
		}

		setSize(whole, part, size)
		whole.Parts[part].ReceivedBy, whole.ReceivedTime = s.Files.Replica, s.Now()
		return store.ClusterBackups.Put(tx, whole)
	})

	isMissing := func(p model.ClusterBackupPart) bool { return !p.IsReceived() }
	if err != nil || slices.ContainsFunc(whole.Parts, isMissing) {
		return nil, err
	}
	return whole, s.Files.Collect(ctx, whole)
}
