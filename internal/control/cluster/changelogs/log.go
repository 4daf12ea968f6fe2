// Package changelogs keeps the changes that clusters make between their backups, such as PostgreSQL's
// write-ahead log, so that a restore can reach any time.
//
// A log is a folder of files whose names and contents only the kind understands. The store has one
// record for each log, and none for its files. A backup opens a log if its cluster has no open one.
// Nodes add files, and mark the time up to which the log is complete. They close the log when it can
// no longer continue its backups: after they have dropped a file, or before they load other data.
package changelogs

import (
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"regexp"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// staleAfter is how long a log may go without a mark. Kinds mark it about once a minute.
const staleAfter = 5 * time.Minute

// Log is the record of a change log. Its times are milliseconds since the Unix epoch.
type Log struct {
	ID        string `json:"id"`
	ClusterID string `json:"clusterId"`
	ProjectID string `json:"projectId"`
	BucketID  string `json:"bucketId,omitempty"`
	Key       []byte `json:"key"`
	Closed    bool   `json:"closed,omitempty"`
	// From is the start of the oldest backup that the log continues. Older files can be deleted.
	From int64 `json:"from"`
	// Pruned is the value that From had when such files were last deleted from the bucket.
	Pruned int64 `json:"pruned"`
	// Until is the time of the last mark, and Position the kind's name for that place in the log.
	Until    int64  `json:"until"`
	Position string `json:"position,omitempty"`
	// Received counts the bytes of all files, including deleted ones.
	Received int64 `json:"received"`
}

// Logs holds the records.
var Logs = store.NewCollection("change-logs", store.Schema[Log]{
	ID: func(l *Log) string { return l.ID },
	Index: map[string]func(*Log) []string{
		"clusterId": func(l *Log) []string { return []string{l.ClusterID} },
		"projectId": func(l *Log) []string { return []string{l.ProjectID} },
		"bucketId":  func(l *Log) []string { return []string{l.BucketID} },
	},
})

func (l *Log) folder() string {
	if l.BucketID == "" {
		return l.ID
	}
	return "changes/" + l.ID
}

// continues reports whether the log has the changes after a backup.
func (l *Log) continues(b *model.ClusterBackup) bool {
	return b.LogID == l.ID && b.CreatedTime >= l.From
}

// growing reports whether another mark can be expected.
func (l *Log) growing(now int64) bool { return !l.Closed && now-l.Until < staleAfter.Milliseconds() }

// Core holds what Service and Reconciler share.
type Core struct {
	tasks.Base
	Buckets *buckets.Registry
	// Dir has the logs that are in no bucket.
	Dir blob.Dir
}

// file returns a file of a log. Its key depends on its name, so that files cannot be swapped.
func (c *Core) file(l *Log, name string) (f blob.Encrypted, err error) {
	if !validName.MatchString(name) {
		return f, model.Errorf(model.CodeInvalidEntity, "a name in the change log has 1 to 128 letters, digits, dots, hyphens and underscores (was %q)", model.Clip(name))
	}
	f = blob.Encrypted{In: c.Dir, Name: l.folder() + "/" + name}
	if l.BucketID != "" {
		if f.In, err = c.Buckets.Open(l.BucketID); err != nil {
			return f, err
		}
	}
	f.Key, err = hkdf.Expand(sha256.New, l.Key, name, len(l.Key))
	return f, err
}

var validName = regexp.MustCompile(`^\w[\w.-]{0,127}$`)

// InBucket reports whether a bucket has logs.
func (c *Core) InBucket(id string) (bool, error) {
	n, err := Logs.Count(c.Store, store.Query{Index: "bucketId", Value: id})
	return n > 0, err
}

// Open returns the log that takes a cluster's changes, or nil.
func Open(r store.Reader, clusterID string) (*Log, error) {
	all, _, err := Logs.List(r, store.Query{Index: "clusterId", Value: clusterID})
	for _, l := range all {
		if !l.Closed {
			return l, nil
		}
	}
	return nil, err
}

// IsCurrent reports whether the log that takes the changes of a backup's cluster has all since the backup.
func IsCurrent(r store.Reader, b *model.ClusterBackup) (bool, error) {
	l, err := Open(r, b.ClusterID)
	return l != nil && l.continues(b), err
}

// Continue connects a new backup to its cluster's open log. It opens one if there is none in the backup's bucket.
func Continue(tx *store.Tx, b *model.ClusterBackup) error {
	l, err := Open(tx, b.ClusterID)
	if err != nil {
		return err
	}
	if l != nil && l.BucketID == b.BucketID {
		b.LogID, b.LogOffset = l.ID, l.Received
		return nil
	}
	if l != nil {
		l.Closed = true
		if err := Logs.Put(tx, l); err != nil {
			return err
		}
	}
	l = &Log{
		ID: uuid.Must(uuid.NewV7()).String(), ClusterID: b.ClusterID, ProjectID: b.ProjectID, BucketID: b.BucketID,
		Key: make([]byte, 32), From: b.CreatedTime, Pruned: b.CreatedTime, Until: b.CreatedTime,
	}
	rand.Read(l.Key)
	b.LogID, b.LogOffset = l.ID, 0
	return Logs.Put(tx, l)
}

// change updates a log's record, unless it was deleted.
func change(ctx context.Context, w tasks.Writer, id string, update func(*Log)) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		l, err := Logs.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		update(l)
		return Logs.Put(tx, l)
	})
}
