// Package buckets knows the S3-compatible storage for backups, and backs up the store to it.
//
// Only servers talk to a bucket, so no node ever has its keys. At most one bucket takes new backups.
// Earlier ones stay known while they have some. Pleiad deletes only what it has a record of deleting:
// after a restore of the store, a bucket has files that the store does not know.
package buckets

import (
	"context"
	"errors"
	"sync"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

type record struct {
	ID   string                  `json:"id"`
	Spec model.BackupStorageSpec `json:"spec"`
	// Former is set once new backups go elsewhere.
	Former    bool   `json:"former,omitempty"`
	SavedTime int64  `json:"savedTime,omitempty"`
	SaveError string `json:"saveError,omitempty"`
}

var records = store.NewCollection("buckets", store.Schema[record]{ID: func(r *record) string { return r.ID }})

// Registry opens the buckets of an installation.
type Registry struct {
	tasks.Base
	// Snapshot reads the whole store for its backup.
	Snapshot func(context.Context) (store.Snapshot, error)
	// Installation and Version go into the backups of the store.
	Installation, Version string
	// ServerLimit is the total size of a project's backups on the servers, in bytes.
	ServerLimit int64
	// Offline is set on a fork of the store. Operations then assume that the storage works, and touch no file.
	Offline bool

	clients sync.Map // of *blob.Bucket, by model.BackupStorageSpec
}

// current returns the bucket for new backups, or a record without an id.
func current(r store.Reader) (*record, error) {
	all, _, err := records.List(r, store.Query{})
	for _, b := range all {
		if !b.Former {
			return b, nil
		}
	}
	return &record{}, err
}

// CurrentID returns the id of the bucket for new backups, or "" if they stay on the servers.
func (r *Registry) CurrentID() (string, error) {
	b, err := current(r.Store)
	return b.ID, err
}

// Limit returns how many bytes a project can keep in a bucket, or on the servers if id is "".
func (r *Registry) Limit(id string) (int64, error) {
	if id == "" {
		return r.ServerLimit, nil
	}
	b, err := records.Get(r.Store, id)
	if err != nil {
		return 0, err
	}
	return int64(b.Spec.LimitGB) << 30, nil
}

// LoweredLimit returns the bucket whose limit a transaction lowers, and the new limit in bytes. The id is "" if there is none.
func LoweredLimit(tx *store.Tx) (id string, limit int64, _ error) {
	all, err := records.Replaced(tx)
	for _, r := range all {
		if r.New != nil && r.New.Spec.LimitGB < r.Old.Spec.LimitGB {
			return r.New.ID, int64(r.New.Spec.LimitGB) << 30, nil
		}
	}
	return "", 0, err
}

// LimitAdvice says what an operator does so that projects can keep more than Limit(id).
func LimitAdvice(id string) string {
	if id == "" {
		return "raise --backup-limit, or to run 'pleiad backup-storage set URL'"
	}
	return "run 'pleiad backup-storage set --limit GB'"
}

// Open returns a bucket.
func (r *Registry) Open(id string) (*blob.Bucket, error) {
	b, err := records.Get(r.Store, id)
	if err != nil {
		return nil, err
	}
	if client, ok := r.clients.Load(b.Spec); ok {
		return client.(*blob.Bucket), nil
	}
	client, err := blob.NewBucket(b.Spec)
	if err == nil {
		r.clients.Store(b.Spec, client)
	}
	return client, err
}

// Conceal logs why a file could not be stored or read, and returns an error for tenants, who must
// not learn the storage's address. Errors that are already meant for users pass.
func (r *Registry) Conceal(err error) error {
	if _, forUsers := errors.AsType[*model.Error](err); err == nil || forUsers {
		return err
	}
	r.Log.Warn("cannot transfer the file of a backup", "error", err)
	return model.Errorf(model.CodeBackupStorage, "the server could not transfer the file to or from its storage").
		WithAction("ask an operator to run 'pleiad backup-storage save', and to read the server's log")
}
