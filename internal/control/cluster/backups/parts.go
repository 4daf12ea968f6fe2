package backups

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A backup of sharded data has a part from each node, and each part has a file and a key of its own. Readers get
// the parts one after another, as one stream. Without a bucket, nodes can upload to different replicas. The replica
// that receives the last part collects the others, so a replica has either all of a complete backup or none of it.

// partsOf returns a backup's parts. One that a single node has taken has one.
func partsOf(b *model.ClusterBackup) []model.ClusterBackupPart {
	if len(b.Parts) == 0 {
		return []model.ClusterBackupPart{{Size: b.Size}}
	}
	return b.Parts
}

// partOf returns the number of the part that a node uploads.
func partOf(b *model.ClusterBackup, nodeID string) int {
	return max(0, slices.IndexFunc(b.Parts, func(p model.ClusterBackupPart) bool { return p.NodeID == nodeID }))
}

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

func isReceived(p model.ClusterBackupPart) bool { return p.ReceivedBy != "" }

// hasSentPart reports whether a running backup needs nothing more from one of several nodes.
func hasSentPart(r store.Reader, backupID, nodeID string) bool {
	b, err := store.ClusterBackups.Get(r, backupID)
	return err == nil && isReceived(partsOf(b)[partOf(b, nodeID)])
}

// partFile returns the name and the key of a part's file.
func partFile(b *model.ClusterBackup, part int, key []byte) (name string, _ []byte, _ error) {
	if part == 0 {
		return folderOf(b) + "/data", key, nil
	}

	base := "part-" + strconv.Itoa(part)
	derived, err := hkdf.Expand(sha256.New, key, base, len(key))
	return folderOf(b) + "/" + base, derived, err
}

// partID returns the id by which a replica asks another for one part of a running backup.
func partID(id string, part int) string { return id + partSeparator + strconv.Itoa(part) }

const partSeparator = ".part-"

// ExportToReplica writes a complete backup, or a received part of a running one, for another replica.
func (s *Service) ExportToReplica(ctx context.Context, id string, w io.Writer) error {
	id, number, isPart := strings.Cut(id, partSeparator)
	if !isPart {
		return s.ExportBackup(ctx, id, w)
	}

	b, err := store.Lookup(s.Store, store.ClusterBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}

	part, err := strconv.Atoi(number)
	if err != nil || part < 0 || part >= len(b.Parts) {
		return model.Errorf(model.CodeBackupNotFound, "backup %s has no part %q", b.Name, model.Clip(number))
	}
	return s.Files.readPart(ctx, b, part, w)
}

// receivePart records a stored part. If it was the last one, it returns the backup, all of which this replica then has.
func (s *Service) receivePart(ctx context.Context, nodeID, id string, size int64) (whole *model.ClusterBackup, _ error) {
	err := s.Update(ctx, func(tx *store.Tx) (err error) {
		if whole, err = assigned(tx, nodeID, id); err != nil {
			return err
		}

		part := partOf(whole, nodeID)
		if isReceived(whole.Parts[part]) {
			return nil
		}

		setSize(whole, part, size)
		whole.Parts[part].ReceivedBy, whole.ReceivedTime = s.Files.replica, s.Now()
		return store.ClusterBackups.Put(tx, whole)
	})

	isMissing := func(p model.ClusterBackupPart) bool { return !isReceived(p) }
	if err != nil || slices.ContainsFunc(whole.Parts, isMissing) {
		return nil, err
	}
	return whole, s.Files.collect(ctx, whole)
}

// collect fetches the parts that other replicas have received.
func (f *Files) collect(ctx context.Context, b *model.ClusterBackup) error {
	for part, p := range b.Parts {
		if b.BucketID != "" || p.ReceivedBy == f.replica {
			continue
		}

		err := f.download(ctx, p.ReceivedBy, partID(b.ID, part), p.Size, func(ctx context.Context, body io.Reader) error {
			return f.write(ctx, b, part, p.Size, exactly(p.Size, body))
		})
		if err != nil {
			return errors.Join(model.Errorf(model.CodeConcurrentTask, "another server has a part of backup %s, and does not send it", b.Name),
				fmt.Errorf("from replica %s: %w", p.ReceivedBy, err))
		}
	}
	return nil
}
