package backups

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/backuproom"
	"github.com/pleiad/pleiad/internal/control/cluster/contents"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// DefaultLimit is the default for the total size of a project's backups on the servers.
const DefaultLimit = 10 << 30

// A stream counts against its project's limit after this much data or time, and at its end.
const (
	reserveBytes = 64 << 20
	reserveEvery = time.Minute
)

// UploadBackup receives size bytes from the node that takes a backup, and completes the backup.
func (s *Service) UploadBackup(ctx context.Context, nodeID, id string, size int64, r io.Reader) error {
	if size <= 0 {
		return model.Errorf(model.CodeInvalidEntity, "Content-Length must be 1 or more (was %d)", size)
	}
	b, err := assigned(s.Store, nodeID, id)
	if err != nil {
		return err
	}
	if len(b.Parts) > 0 {
		return s.StreamBackup(ctx, nodeID, id, backupfiles.Exactly(size, r))
	}
	if b.Size != 0 && b.Size != size {
		return model.Errorf(model.CodeInvalidEntity, "Content-Length must be %d, as in the first attempt (was %d)", b.Size, size)
	}
	displaced, err := s.reserve(ctx, nodeID, *b, size)
	if err != nil {
		return err
	}
	if err := s.Files.Write(ctx, b, 0, size, backupfiles.Exactly(size, r)); err != nil {
		return s.Buckets.Conceal(err)
	}
	return s.complete(ctx, nodeID, b, size, displaced)
}

// StreamBackup is like UploadBackup, for a backup whose size is known only at its end.
func (s *Service) StreamBackup(ctx context.Context, nodeID, id string, r io.Reader) error {
	b, err := assigned(s.Store, nodeID, id)
	if err != nil {
		return err
	}

	part := b.PartOf(nodeID)
	if p := b.AllParts()[part]; p.IsReceived() { // the node has missed the answer
		if _, err := io.Copy(io.Discard, r); err != nil {
			return err
		}
		return s.completePart(ctx, nodeID, b, p.Size, nil)
	}

	most, err := s.largestStream(nodeID, b)
	if err != nil {
		return err
	}

	var displaced []*model.ClusterBackup
	reserved, last := int64(0), s.Now()
	content := &backupfiles.Meter{From: r, Check: func(size int64, ended bool) (err error) {
		switch {
		case ended && size == 0:
			return model.Errorf(model.CodeInvalidEntity, "the backup is empty")
		case ended, size-reserved >= reserveBytes, s.Now()-last >= reserveEvery.Milliseconds():
			reserved, last = size, s.Now()
			displaced, err = s.reserve(ctx, nodeID, *b, size)
		}
		return err
	}}
	if err := s.Files.Write(ctx, b, part, most, content); err != nil {
		return s.Buckets.Conceal(err)
	}
	return s.completePart(ctx, nodeID, b, content.Size, displaced)
}

// completePart records what a node has stored, and completes the backup if no other part is missing.
func (s *Service) completePart(
	ctx context.Context, nodeID string, b *model.ClusterBackup, size int64, displaced []*model.ClusterBackup,
) error {
	if len(b.Parts) == 0 {
		return s.complete(ctx, nodeID, b, size, displaced)
	}

	whole, err := s.receivePart(ctx, nodeID, b.ID, size)
	if err != nil {
		return errors.Join(err, s.discardIfCanceled(ctx, b))
	}
	if whole == nil {
		return nil
	}

	displaced, err = s.reserve(ctx, nodeID, *whole, size)
	if err != nil {
		return err
	}
	return s.complete(ctx, nodeID, whole, whole.Size, displaced)
}

// largestStream returns a size that a node's backup will not exceed. It decides the size of the parts in a
// bucket, of which the server holds one in memory, so the project's limit alone would be too generous.
func (s *Service) largestStream(nodeID string, b *model.ClusterBackup) (int64, error) {
	const growth = 4 // a dump can be larger than the files from which it comes

	vm, cl, err := nodeOf(s.Store, nodeID)
	if err != nil {
		return 0, err
	}
	limit, err := s.Buckets.Limit(b.BucketID)
	if err != nil {
		return 0, err
	}

	disksGB := int64(cl.NodeDiskGB() + max(cl.DataDiskGB, vm.DataDisk.SizeGB))
	return min(limit, growth*disksGB<<30), nil
}

// complete records a stored file, or deletes it if its backup was canceled in the meantime.
func (s *Service) complete(ctx context.Context, nodeID string, stored *model.ClusterBackup, size int64, displaced []*model.ClusterBackup) error {
	// The node hangs up as soon as its plan no longer has the upload.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	defer s.Files.Review(stored.ID)

	err := s.Update(ctx, func(tx *store.Tx) error {
		b, err := assigned(tx, nodeID, stored.ID)
		if err != nil {
			return err
		}
		b.State, b.Size, b.ReceivedTime = model.StateReady, size, s.Now()
		if b.BucketID == "" {
			b.Replicas = []string{s.Files.Replica}
		}
		if err := store.ClusterBackups.Put(tx, b); err != nil {
			return err
		}
		if waits, err := s.Contents.Begin(tx, b); err != nil || waits {
			return err
		}
		return s.end(tx, b, nil)
	})
	if err == nil {
		s.displace(ctx, displaced)
		return nil
	}
	return errors.Join(err, s.discardIfCanceled(ctx, stored))
}

// discardIfCanceled deletes a file that was stored after its backup's record had been deleted.
func (s *Service) discardIfCanceled(ctx context.Context, stored *model.ClusterBackup) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	defer s.Files.Review(stored.ID)

	return s.Update(ctx, func(tx *store.Tx) error {
		if _, err := store.ClusterBackups.Get(tx, stored.ID); !errors.Is(err, store.ErrNotFound) {
			return err
		}
		return buckets.Discard(tx, stored.BucketID, backupfiles.Folder(stored))
	})
}

// displace deletes the backups whose room a complete one has taken. If that fails, the next backup
// finds them again.
func (s *Service) displace(ctx context.Context, displaced []*model.ClusterBackup) {
	for _, b := range displaced {
		if needed, _ := contents.Needed(s.Store, b.ClusterID); slices.Contains(needed, b.ID) {
			continue
		}

		s.Log.Info("deleting a scheduled backup to make room", "cluster", b.ClusterID, "backup", b.ID)
		if err := removeUnused(ctx, s.Writer, s.Contents, b.ID); err != nil {
			s.Log.Warn("cannot delete a backup", "backup", b.ID, "error", err)
		}
	}
}

// reserve counts a node's part of a backup against its project's limit, and returns those that must make room for it.
// It records the size before it adds up all sizes, so that concurrent uploads see each other.
func (s *Service) reserve(ctx context.Context, nodeID string, incoming model.ClusterBackup, size int64) ([]*model.ClusterBackup, error) {
	limit, err := s.Buckets.Limit(incoming.BucketID)
	if err != nil {
		return nil, err
	}

	var otherParts int64
	err = s.Update(ctx, func(tx *store.Tx) error {
		b, err := assigned(tx, nodeID, incoming.ID)
		if err != nil {
			return err
		}

		part, counted := b.PartOf(nodeID), min(size, limit) // a false size must not overflow the sum
		if !b.AllParts()[part].IsReceived() {
			setSize(b, part, counted)
		}
		otherParts, b.ReceivedTime = b.Size-b.AllParts()[part].Size, s.Now()
		return store.ClusterBackups.Put(tx, b)
	})
	if err != nil {
		return nil, err
	}
	all, _, err := store.ClusterBackups.List(s.Store, store.Query{Index: "projectId", Value: incoming.ProjectID})
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(all), func(b *model.ClusterBackup) bool { return b.ID == incoming.ID || b.BucketID != incoming.BucketID })
	incoming.Size = otherParts + size
	displaced, cause := backuproom.Make(&incoming, others, limit)
	if cause != nil {
		return nil, errors.Join(cause, s.Update(ctx, func(tx *store.Tx) error { return s.fail(tx, incoming.ID, cause) }))
	}
	return displaced, nil
}

// assigned returns a running backup if this node takes it.
func assigned(r store.Reader, nodeID, id string) (*model.ClusterBackup, error) {
	_, cl, err := nodeOf(r, nodeID)
	if err != nil {
		return nil, err
	}
	if !cl.Backup.Involves(nodeID) || cl.Backup.BackupID != id {
		return nil, model.Errorf(model.CodeAccessForbidden, "node %s is not taking backup %q", nodeID, model.Clip(id))
	}
	return store.ClusterBackups.Get(r, id)
}

// Limit implements admission.Backups.
func (c *Core) Limit() (bytes int64, advice string, err error) {
	id, err := c.Buckets.CurrentID()
	if err != nil {
		return 0, "", err
	}
	bytes, err = c.Buckets.Limit(id)
	return bytes, buckets.LimitAdvice(id), err
}
