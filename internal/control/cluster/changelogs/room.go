package changelogs

import (
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// makeRoom shortens the logs that share a project and a bucket with l, until they fit into what the
// backups leave of the limit. It fails if running restores need more than that.
func (c *Core) makeRoom(ctx context.Context, w tasks.Writer, l *Log) error {
	room, err := c.Buckets.Limit(l.BucketID)
	if err != nil {
		return err
	}
	spans, backups, err := c.load(store.Query{Index: "projectId", Value: l.ProjectID})
	if err != nil {
		return err
	}
	for _, b := range backups {
		// A new backup first deletes those whose room it has taken.
		settled := b.State == model.StateReady && c.Now()-b.ReceivedTime > time.Minute.Milliseconds()
		if b.BucketID == l.BucketID && settled {
			room -= b.Size
		}
	}
	for _, s := range within(slices.DeleteFunc(spans, func(s span) bool { return s.BucketID != l.BucketID }), room) {
		if err := c.shorten(ctx, w, s); err != nil {
			return err
		}
	}
	return nil
}

// load returns the logs and the backups of a project or a cluster. It reads the logs first, because
// one without a backup is deleted.
func (c *Core) load(of store.Query) (spans []span, backups []*model.ClusterBackup, err error) {
	logs, _, err := Logs.List(c.Store, of)
	if err != nil {
		return nil, nil, err
	}
	backups, _, err = store.ClusterBackups.List(c.Store, of)
	for _, l := range logs {
		spans = append(spans, spanOf(l, backups))
	}
	return spans, backups, err
}

// shorten lets a log begin with the first backup of a span, or deletes it if there is none. The error
// is QuotaError while a restore replays the part that would go.
func (c *Core) shorten(ctx context.Context, w tasks.Writer, s span) error {
	if len(s.backups) > 0 && s.backups[0].CreatedTime == s.From {
		return nil
	}
	if err := c.checkUnused(s); err != nil {
		return err
	}
	if len(s.backups) > 0 {
		return change(ctx, w, s.ID, func(l *Log) { l.From = max(l.From, s.backups[0].CreatedTime) })
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		if err := Logs.Delete(tx, s.ID); err != nil {
			return store.IgnoreNotFound(err)
		}
		return buckets.Discard(tx, s.BucketID, s.folder())
	})
}

func (c *Core) checkUnused(s span) error {
	all, _, err := store.ClusterBackups.List(c.Store, store.Query{Index: "clusterId", Value: s.ClusterID})
	if err != nil {
		return err
	}
	for _, b := range spanOf(s.Log, all).backups {
		if len(s.backups) > 0 && b.ID >= s.backups[0].ID {
			break
		}
		if n, err := store.Clusters.Count(c.Store, store.Query{Index: "restore", Value: b.ID}); err != nil {
			return err
		} else if n > 0 {
			return model.Errorf(model.CodeQuotaError, "the project's backups are at their limit, and a restore needs the changes after %s", b.Name)
		}
	}
	return nil
}
