package changelogs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// minFile is what a smaller file counts as, so that the limit also bounds the number of files.
const minFile = 4 << 10

// Service serves nodes and other replicas. A node never names a log: it writes to that of its own
// cluster, and reads the one that its cluster's restore, recovery or test replays. While its cluster has no open
// log, all its changes count as saved.
type Service struct {
	*Core
	tasks.Writer
}

// PutChanges adds a file. If the log has the name, the content must be the same.
func (s *Service) PutChanges(ctx context.Context, nodeID, name string, size int64, r io.Reader) error {
	if size < 1 || size > wire.MaxChanges {
		return model.Errorf(model.CodeInvalidEntity, "a file in the change log has 1 to %d bytes (was %d)", wire.MaxChanges, size)
	}
	l, err := s.openFor(nodeID)
	if err != nil || l == nil {
		return err
	}
	file, err := s.file(l, name)
	if err != nil {
		return err
	}
	if err := file.Check(ctx); err == nil {
		return s.compare(ctx, file, name, io.LimitReader(r, size))
	} else if !errors.Is(err, fs.ErrNotExist) {
		return s.Buckets.Conceal(err)
	}
	if err := s.makeRoom(ctx, s.Writer, l); err != nil {
		return err
	}
	err = file.Put(ctx, io.LimitReader(r, size))
	if s.deletedFromDisk(l) {
		return s.Buckets.Conceal(os.RemoveAll(s.Dir.Path(l.folder())))
	} else if err != nil {
		return s.Buckets.Conceal(err)
	}
	return s.count(ctx, l, max(size, minFile))
}

// compare refuses other content than a file has, which would be of another history.
func (s *Service) compare(ctx context.Context, file blob.Encrypted, name string, r io.Reader) error {
	saved, sent := sha256.New(), sha256.New()
	if _, err := io.Copy(sent, r); err != nil {
		return err
	}
	if _, err := file.Copy(ctx, saved); err != nil {
		return s.Buckets.Conceal(err)
	}

	if !bytes.Equal(saved.Sum(nil), sent.Sum(nil)) {
		return model.Errorf(model.CodeNameTaken, "the change log has other content under the name %s", name).
			WithAction("close the log if the node's data no longer continues it")
	}
	return nil
}

// deletedFromDisk reports whether a log on the servers is gone. An upload has then either lost its
// folder, or created it again.
func (s *Service) deletedFromDisk(l *Log) bool {
	_, err := Logs.Get(s.Store, l.ID)
	return l.BucketID == "" && errors.Is(err, store.ErrNotFound)
}

// count records a stored file, even if its node has hung up.
func (s *Service) count(ctx context.Context, l *Log, size int64) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	return s.Update(ctx, func(tx *store.Tx) error {
		now, err := Logs.Get(tx, l.ID)
		if errors.Is(err, store.ErrNotFound) {
			return buckets.Discard(tx, l.BucketID, l.folder())
		} else if err != nil {
			return err
		}
		now.Received += size
		return Logs.Put(tx, now)
	})
}

// FindChanges returns nil if a file is saved, and otherwise BackupNotFound.
func (s *Service) FindChanges(ctx context.Context, nodeID, name string) error {
	l, err := s.openFor(nodeID)
	if err != nil || l == nil {
		return err
	}
	file, err := s.file(l, name)
	if err != nil {
		return err
	}
	return s.explain(name, file.Check(ctx))
}

// MarkChanges records that the log has all changes up to a time.
func (s *Service) MarkChanges(ctx context.Context, nodeID string, mark wire.Mark) error {
	if !validName.MatchString(mark.Position) {
		return model.Errorf(model.CodeInvalidEntity, "position must be a valid name of a file (was %q)", model.Clip(mark.Position))
	}
	l, err := s.openFor(nodeID)
	if err != nil || l == nil {
		return err
	}
	if vm, err := store.VMs.Get(s.Store, nodeID); err != nil || vm.PowerOff || vm.Deleting {
		return model.Errorf(model.CodeAccessForbidden, "node %s is leaving its cluster, and may have other data", nodeID)
	}

	return change(ctx, s.Writer, l.ID, func(l *Log) {
		if at := min(mark.Time, s.Now()); at > l.Until && !l.Closed {
			l.Until, l.Position = at, mark.Position
		}
	})
}

// CloseChanges ends the log at its last mark, unless the cause is a change from before its start.
// Each node reports a gap, and a new log may have begun after the first report.
func (s *Service) CloseChanges(ctx context.Context, nodeID string, lost wire.Mark) error {
	l, err := s.openFor(nodeID)
	if err != nil || l == nil {
		return err
	}
	if lost.Time != 0 && lost.Time < l.From {
		return nil
	}

	return s.Update(ctx, func(tx *store.Tx) error {
		l, err := Logs.Get(tx, l.ID)
		if err != nil || l.Closed {
			return store.IgnoreNotFound(err)
		}
		cl, err := store.Clusters.Get(tx, l.ClusterID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}

		if isGap := lost.Time != 0 || cl.Restore == nil; isGap {
			l.Closed = true
			return Logs.Put(tx, l)
		}
		if err := noteUndo(tx, cl, l); err != nil {
			return err
		}
		return EndHistory(tx, cl)
	})
}

// GetChanges writes a file for a restore or a recovery.
func (s *Service) GetChanges(ctx context.Context, nodeID, name string, w io.Writer) error {
	l, _, err := s.replayedBy(nodeID)
	if err != nil {
		return err
	}
	if l == nil {
		return s.explain(name, fs.ErrNotExist)
	}
	file, err := s.file(l, name)
	if err != nil {
		return err
	}
	_, err = file.Copy(ctx, w)
	return s.explain(name, err)
}

// EndOfChanges returns the last mark of the log that a restore or a recovery replays. The error is
// ConcurrentTask until the log reaches the restore's target.
func (s *Service) EndOfChanges(nodeID string) (wire.Mark, error) {
	l, target, err := s.replayedBy(nodeID)
	if err != nil || l == nil {
		return wire.Mark{}, err
	}
	reached, err := l.reaches(target, s.Now())
	if err == nil && !reached {
		err = model.Errorf(model.CodeConcurrentTask, "the changes after %s are not saved yet", timeText(l.Until))
	}
	return wire.Mark{Time: l.Until, Position: l.Position}, err
}

func (s *Service) explain(name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return model.Errorf(model.CodeBackupNotFound, "the change log has no file %s", name)
	}
	return s.Buckets.Conceal(err)
}

// clusterOf returns the cluster of a control plane node.
func (s *Service) clusterOf(nodeID string) (*model.Cluster, error) {
	vm, err := store.Lookup(s.Store, store.VMs, nodeID, model.CodeVMNotFound)
	if err != nil {
		return nil, err
	}
	if vm.Pool != "" {
		return nil, model.Errorf(model.CodeAccessForbidden, "node %s is not in the control plane", nodeID)
	}
	return store.Lookup(s.Store, store.Clusters, vm.ClusterID, model.CodeClusterNotFound)
}

func (s *Service) openFor(nodeID string) (*Log, error) {
	cl, err := s.clusterOf(nodeID)
	if err != nil {
		return nil, err
	}
	if cl.Recovery != nil && slices.Contains(cl.Recovery.Abandoned, nodeID) {
		return nil, model.Errorf(model.CodeAccessForbidden, "cluster %s has recovered without node %s", cl.Name, nodeID)
	}
	return Open(s.Store, cl.ID)
}

// replayedBy returns the log that a node may read. It is nil in the recovery of a cluster that had none.
func (s *Service) replayedBy(nodeID string) (_ *Log, none model.RestoreTarget, _ error) {
	cl, err := s.clusterOf(nodeID)
	if err != nil {
		return nil, none, err
	}
	if cl.Recovery != nil && slices.Contains(cl.Recovery.Survivors, nodeID) {
		l, err := Logs.Get(s.Store, cl.Recovery.LogID)
		return l, none, store.IgnoreNotFound(err)
	}
	if test := cl.RestoreTest; test != nil && test.NodeID == nodeID && test.Replays && !cl.EndsRestoreTest() {
		l, err := Open(s.Store, cl.ID)
		return l, none, err
	}
	if cl.Restore == nil || cl.Restore.Target == none {
		return nil, none, model.Errorf(model.CodeAccessForbidden, "cluster %s is not being restored to a time", cl.Name)
	}
	b, err := store.ClusterBackups.Get(s.Store, cl.Restore.BackupID)
	if err != nil {
		return nil, none, err
	}
	l, err := s.logOf(b)
	return l, cl.Restore.Target, err
}
