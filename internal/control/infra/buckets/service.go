package buckets

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const (
	markerFile   = "pleiad.json"
	checkFile    = "pleiad.check"
	checkTimeout = 25 * time.Second
	// partsTimeout allows for a line of 12 Mbit/s.
	partsTimeout = 15 * time.Second
)

// Service changes where backups go.
type Service struct {
	*Registry
	tasks.Writer
}

// BackupStorage says where new backups go.
func (s *Service) BackupStorage(context.Context) (model.BackupStorage, error) {
	out := model.BackupStorage{LimitGB: int(s.ServerLimit >> 30)}
	all, _, err := records.List(s.Store, store.Query{})
	for _, b := range all {
		if b.Former {
			out.FormerURLs = append(out.FormerURLs, b.Spec.URL)
			continue
		}
		out.URL, out.Region, out.AccessKey, out.LimitGB = b.Spec.URL, b.Spec.Region, b.Spec.AccessKey, b.Spec.LimitGB
		out.SavedTime, out.SaveError = b.SavedTime, b.SaveError
	}
	return out, err
}

// SetBackupStorage sends new backups to a bucket, after it has tried everything that they need.
func (s *Service) SetBackupStorage(ctx context.Context, spec model.BackupStorageSpec) (*model.Task, error) {
	spec, err := s.complete(spec)
	if err != nil {
		return nil, err
	}
	id, err := s.claim(ctx, spec)
	if _, forUsers := errors.AsType[*model.Error](err); forUsers {
		return nil, err
	} else if err != nil {
		return nil, blob.Explain(err)
	}
	return s.replace(ctx, "SET_BACKUP_STORAGE", &record{ID: id, Spec: spec})
}

// UnsetBackupStorage keeps new backups on the servers.
func (s *Service) UnsetBackupStorage(ctx context.Context) (*model.Task, error) {
	return s.replace(ctx, "UNSET_BACKUP_STORAGE", nil)
}

// SaveStore backs up the store to the bucket now.
func (s *Service) SaveStore(ctx context.Context) (*model.Task, error) {
	b, err := current(s.Store)
	if err != nil {
		return nil, err
	}
	if b.ID == "" {
		return nil, model.Errorf(model.CodeStateError, "no bucket is set for backups").
			WithAction("run 'pleiad backup-storage set URL', or write a file with 'pleiad backup FILE'")
	}
	started := s.Clock()
	if err := s.save(ctx, b.ID, started); err != nil {
		return nil, blob.Explain(err)
	}
	return s.change(ctx, "SAVE_STORE", func(tx *store.Tx) error { return noteSaved(tx, b.ID, started, nil) })
}

// complete validates a spec, and fills its gaps from a known bucket with the same URL. A stored key
// never goes to another URL.
func (s *Service) complete(spec model.BackupStorageSpec) (model.BackupStorageSpec, error) {
	spec, err := spec.Checked()
	if err != nil {
		return spec, err
	}
	all, _, err := records.List(s.Store, store.Query{})
	if err != nil {
		return spec, err
	}
	for _, b := range slices.Backward(all) { // newest first
		if known := b.Spec; known.URL == spec.URL {
			spec.AccessKey, spec.SecretKey = cmp.Or(spec.AccessKey, known.AccessKey), cmp.Or(spec.SecretKey, known.SecretKey)
			spec.Region, spec.TrustBundle = cmp.Or(spec.Region, known.Region), cmp.Or(spec.TrustBundle, known.TrustBundle)
			spec.LimitGB = cmp.Or(spec.LimitGB, known.LimitGB)
		}
	}
	if spec.AccessKey == "" {
		return spec, model.Errorf(model.CodeInvalidEntity, "a new URL needs accessKey and secretKey").WithAction("pass --access-key and --secret-key-file")
	}
	return spec, nil
}

// marker identifies the files in a bucket, even if they have moved to another URL.
type marker struct {
	Installation string `json:"installation"`
	ID           string `json:"id"`
}

// claim marks a bucket as this installation's, and returns its id. Two installations in one place
// would delete each other's backups of the store.
func (s *Service) claim(ctx context.Context, spec model.BackupStorageSpec) (string, error) {
	if s.Offline {
		return s.assumeClaimed(spec.URL)
	}

	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	bucket, err := blob.NewBucket(spec)
	if err != nil {
		return "", err
	}
	if err := s.try(ctx, bucket); err != nil {
		return "", err
	}
	m, err := readMarker(ctx, bucket)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		m = marker{s.Installation, uuid.Must(uuid.NewV7()).String()}
		content, _ := json.Marshal(m) // it has only strings
		return m.ID, bucket.Put(ctx, markerFile, bytes.NewReader(content))
	case err != nil:
		return "", err
	case m.Installation != s.Installation || uuid.Validate(m.ID) != nil:
		return "", model.Errorf(model.CodeStateError, "%s has the backups of another installation", spec.URL).
			WithAction("add another folder to the URL; to bring that installation back, use 'pleiad restore URL'")
	}
	return m.ID, nil
}

// assumeClaimed returns the id of the bucket that was last at a URL, or a new one.
func (s *Service) assumeClaimed(url string) (string, error) {
	all, _, err := records.List(s.Store, store.Query{})
	for _, b := range slices.Backward(all) {
		if b.Spec.URL == url {
			return b.ID, nil
		}
	}
	return tasks.NewID(), err
}

// try lists, writes and deletes. It lists first, because some servers create a bucket that is written to.
func (s *Service) try(ctx context.Context, bucket *blob.Bucket) error {
	if _, err := bucket.List(ctx, storeFolder); err != nil {
		return err
	}
	if err := bucket.Put(ctx, checkFile, strings.NewReader(checkFile)); err != nil {
		return err
	}
	if err := bucket.Delete(ctx, checkFile); err != nil {
		return err
	}

	limited, cancel := context.WithTimeout(ctx, partsTimeout)
	defer cancel()
	err := bucket.TryParts(limited, checkFile)
	if err != nil && limited.Err() != nil && ctx.Err() == nil { // a slow line is no reason to refuse the bucket
		s.Log.Warn("the bucket is too slow to try a multipart upload; take a backup of more than 16 MiB to test it", "error", err)
		return nil
	}
	return err
}

func readMarker(ctx context.Context, bucket *blob.Bucket) (m marker, err error) {
	file, err := bucket.Open(ctx, markerFile)
	if err != nil {
		return m, err
	}
	defer func() { _ = file.Close() }()
	if err := json.NewDecoder(io.LimitReader(file, 1<<10)).Decode(&m); err != nil {
		return m, fmt.Errorf("read %s: %w", markerFile, err)
	}
	return m, nil
}

// replace makes next the current bucket. It may be nil.
func (s *Service) replace(ctx context.Context, operation string, next *record) (*model.Task, error) {
	return s.change(ctx, operation, func(tx *store.Tx) error {
		last, err := current(tx)
		if err != nil {
			return err
		}
		if last.ID != "" {
			last.Former = true
			if err := records.Put(tx, last); err != nil {
				return err
			}
		}
		if next == nil {
			return nil
		}
		next.Spec.LimitGB = cmp.Or(next.Spec.LimitGB, last.Spec.LimitGB, model.DefaultBucketLimitGB)
		return records.Put(tx, next)
	})
}

func (s *Service) change(ctx context.Context, operation string, change func(*store.Tx) error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: deployment.ID, Kind: "deployment"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := change(tx); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}
