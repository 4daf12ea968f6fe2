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

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const markerFile = "pleiad.json"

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
	id, warnings, err := s.tryAndClaim(ctx, spec)
	if _, forUsers := errors.AsType[*model.Error](err); forUsers {
		return nil, err
	} else if err != nil {
		return nil, blob.Explain(err)
	}
	return s.replace(ctx, "SET_BACKUP_STORAGE", &record{ID: id, Spec: spec}, warnings...)
}

// UnsetBackupStorage keeps new backups on the servers.
func (s *Service) UnsetBackupStorage(ctx context.Context) (*model.Task, error) {
	return s.replace(ctx, "UNSET_BACKUP_STORAGE", nil)
}

// SaveStore backs up the store to the bucket now.
func (s *Service) SaveStore(ctx context.Context) (*model.Task, error) {
	b, err := required(s.Store)
	if err != nil {
		return nil, err
	}
	started := s.Clock()
	if err := s.save(ctx, b.ID, started); err != nil {
		return nil, blob.Explain(err)
	}
	return s.change(ctx, "SAVE_STORE", func(tx *store.Tx) error { return noteSaved(tx, b.ID, started, nil) })
}

// required returns the current bucket, or an error if there is none.
func required(r store.Reader) (*record, error) {
	b, err := current(r)
	if err == nil && b.ID == "" {
		err = model.Errorf(model.CodeStateError, "no bucket is set for backups").
			WithAction("run 'pleiad backup-storage set URL', or write a file with 'pleiad backup FILE'")
	}

	return b, err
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

// tryAndClaim returns the id of a bucket that passes its trial.
func (s *Service) tryAndClaim(ctx context.Context, spec model.BackupStorageSpec) (id string, warnings []model.Error, err error) {
	if s.Offline {
		id, err = s.assumeClaimed(spec.URL)
		return id, nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	bucket, err := blob.NewBucket(spec)
	if err != nil {
		return "", nil, err
	}

	tried := try(ctx, bucket)
	if tried.failure != nil {
		return "", nil, tried.failure
	}

	id, err = s.claim(ctx, bucket, spec.URL)
	return id, tried.warnings, err
}

// claim marks a bucket as this installation's, and returns its id. Two installations in one place
// would delete each other's backups of the store.
func (s *Service) claim(ctx context.Context, bucket *blob.Bucket, url string) (string, error) {
	m, err := readMarker(ctx, bucket)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		m = marker{s.Installation, uuid.Must(uuid.NewV7()).String()}
		content, _ := json.Marshal(m) // it has only strings
		return m.ID, bucket.Put(ctx, markerFile, bytes.NewReader(content))
	case err != nil:
		return "", err
	case m.Installation != s.Installation || uuid.Validate(m.ID) != nil:
		return "", model.Errorf(model.CodeStateError, "%s has the backups of another installation", url).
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
func (s *Service) replace(ctx context.Context, operation string, next *record, warnings ...model.Error) (*model.Task, error) {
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
	}, warnings...)
}

func (s *Service) change(ctx context.Context, operation string, do func(*store.Tx) error, warnings ...model.Error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: deployment.ID, Kind: "deployment"})
	task.Steps[0].Warnings = warnings
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := do(tx); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}
