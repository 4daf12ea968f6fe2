package repositories

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// recordTimeout limits the record of a session's outcome, which must also be made if its job is canceled.
const recordTimeout = time.Minute

// Use calls work with a session. It waits while unused data is being deleted. Its errors are for users.
func (g *Registry) Use(ctx context.Context, w tasks.Writer, id string, access restic.Access, work func(*restic.Session) error) error {
	users := g.usersOf(id)
	if err := users.Acquire(ctx, 1); err != nil {
		return err
	}
	defer users.Release(1)

	r, err := store.Lookup(g.Store, Records, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}

	if !r.Ready {
		if err := g.create(ctx, w, r); err != nil {
			return err
		}
	}
	return g.session(ctx, w, r, access, work)
}

// create starts from an empty folder, because restic would refuse what an interrupted attempt has left.
func (g *Registry) create(ctx context.Context, w tasks.Writer, r *Repository) error {
	if err := g.confirm(ctx, w, r); err != nil {
		return err
	}

	err := g.session(ctx, w, r, restic.Own, func(s *restic.Session) error {
		if err := blob.DeleteBelow(ctx, s.Files, s.Folder, func(blob.Entry) bool { return true }); err != nil {
			return g.Buckets.Conceal(err)
		}
		return s.Init(ctx)
	})
	if err != nil {
		return err
	}
	return w.Update(ctx, func(tx *store.Tx) error { return change(tx, r.ID, func(r *Repository) { r.Ready = true }) })
}

// confirm fails if the shard has another owner, or the repository is no longer as the caller has seen it.
func (g *Registry) confirm(ctx context.Context, w tasks.Writer, r *Repository) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		now, err := Records.Get(tx, r.ID)
		if err == nil && now.Ready != r.Ready {
			return errors.New("the repository has just been created")
		}
		return err
	})
}

func (g *Registry) session(
	ctx context.Context, w tasks.Writer, r *Repository, access restic.Access, work func(*restic.Session) error,
) error {
	key, err := g.key(ctx, w)
	if err != nil {
		return err
	}
	files, err := g.files(r)
	if err != nil {
		return err
	}

	grant := restic.Grant{Files: files, Folder: r.folder(), Password: Password(key, r.ID), Access: access}
	grant.Confirm = func(ctx context.Context) error { return g.confirm(ctx, w, r) }
	if access == restic.Append {
		share := &share{Registry: g, of: r}
		grant.Reserve = share.reserve
		defer share.release()
	}

	s, err := g.Gateway.Open(ctx, grant)
	if err != nil {
		return err
	}
	err = work(s)
	s.Close()

	if cause := s.Failure(); cause != nil && ctx.Err() == nil {
		err = g.Buckets.Conceal(cause)
	}
	return cmp.Or(err, record(ctx, w, r.ID, s.Stored(), err))
}

func record(ctx context.Context, w tasks.Writer, id string, stored int64, failure error) error {
	damaged := errors.Is(failure, model.ErrorOf(model.CodeBackupDamaged))
	if stored == 0 && !damaged {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()

	return w.Update(ctx, func(tx *store.Tx) error {
		return change(tx, id, func(r *Repository) { r.Size, r.Damaged = r.Size+stored, r.Damaged || damaged })
	})
}

// share is what one backup has taken of its project's limit.
type share struct {
	*Registry
	of    *Repository
	bytes int64
}

// reserve uses the part of the project's limit that cluster backups leave free. Data backups never make a cluster backup fail.
func (s *share) reserve(size int64) error {
	limit, err := s.Buckets.Limit(s.of.BucketID)
	if err != nil {
		return err
	}
	used, err := usage(s.Store, s.of.ProjectID, s.of.BucketID)
	if err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if used+s.incoming[s.of.ProjectID]+size > limit {
		return model.Errorf(model.CodeQuotaError, "the backup does not fit: the project's limit is %d MiB, and its other backups use %d MiB", limit>>20, used>>20).
			WithAction("delete backups, or ask an operator to %s", buckets.LimitAdvice(s.of.BucketID))
	}

	if s.incoming == nil {
		s.incoming = map[string]int64{}
	}
	s.incoming[s.of.ProjectID] += size
	s.bytes += size
	return nil
}

func (s *share) release() {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.bytes > 0 {
		s.incoming[s.of.ProjectID] -= s.bytes
	}
}

func usage(from store.Reader, projectID, bucketID string) (total int64, _ error) {
	in := store.Query{Index: "projectId", Value: projectID}
	repositories, _, err1 := Records.List(from, in)
	backups, _, err2 := store.ClusterBackups.List(from, in)

	for _, r := range repositories {
		if r.BucketID == bucketID {
			total += r.Size
		}
	}
	for _, b := range backups {
		if b.BucketID == bucketID {
			total += b.Size
		}
	}
	return total, errors.Join(err1, err2)
}
