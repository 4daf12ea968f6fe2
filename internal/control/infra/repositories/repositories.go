// Package repositories keeps the restic repositories of data backups. Each cluster, VM or disk has its own, with a password of its
// own, in the bucket that was current at its first backup or on the only server.
//
// All work on an owner's repositories happens on the replica that owns its id. So a lock in memory keeps the deletion of
// unused data apart from backups and restores.
package repositories

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// Repository is the record of a folder with backups.
type Repository struct {
	ID        string `json:"id"`
	OwnerID   string `json:"ownerId"`
	ProjectID string `json:"projectId"`
	// BucketID is empty if the files are on the server Replica.
	BucketID string `json:"bucketId,omitempty"`
	Replica  string `json:"replica,omitempty"`

	// Ready is set once restic has created it. Damaged makes the next backup start another one, because it would reuse missing data.
	Ready   bool  `json:"ready,omitempty"`
	Damaged bool  `json:"damaged,omitempty"`
	Size    int64 `json:"size"`

	// Forgotten has the ids of deleted backups, whose data is deleted at TidyTime. Nothing else is: after a restore of the
	// store, a repository has backups that the store does not know.
	Forgotten []string `json:"forgotten,omitempty"`
	TidyTime  int64    `json:"tidyTime"`
}

// Records has the repositories.
var Records = store.NewCollection("repositories", store.Schema[Repository]{
	ID: func(r *Repository) string { return r.ID },
	Index: map[string]func(*Repository) []string{
		"ownerId":   func(r *Repository) []string { return []string{r.OwnerID} },
		"projectId": func(r *Repository) []string { return []string{r.ProjectID} },
		"bucketId":  func(r *Repository) []string { return []string{r.BucketID} },
	},
})

func (r *Repository) folder() string { return "data/" + r.ID }

// exclusive is the weight of the work that needs a repository for itself.
const exclusive = 1 << 20

// Registry opens repositories.
type Registry struct {
	tasks.Base
	Buckets *buckets.Registry
	Gateway *restic.Gateway
	// Dir has the repositories on this server, whose id is Replica.
	Dir     blob.Dir
	Replica string
	// Shared reports whether the store can have other replicas.
	Shared func() bool

	mu    sync.Mutex
	users map[string]*semaphore.Weighted // by repository
	// incoming has the bytes that running backups have stored, by project.
	incoming map[string]int64
}

// IsOff reports whether the server was set up without data backups.
func (g *Registry) IsOff() bool { return len(g.Gateway.Paths) == 0 }

// CheckUsable returns why no backup can be stored now, if that is known without the storage.
func (g *Registry) CheckUsable(ctx context.Context) error {
	if _, err := g.Gateway.Find(ctx); err != nil {
		return err
	}

	if upgraded, err := g.Store.Upgraded(ctx); err != nil || !upgraded {
		return cmp.Or[error](err, model.Errorf(model.CodeStateError, "servers of an older release are running").
			WithAction("ask an operator to upgrade them"))
	}

	bucketID, err := g.Buckets.CurrentID()
	if err == nil && bucketID == "" && g.Shared() {
		return model.Errorf(model.CodeUnsupported, "several servers can keep the contents of VMs, disks and volumes only in a bucket").
			WithAction("ask an operator to run 'pleiad backup-storage set URL'")
	}
	return err
}

// Assign gives a backup the repository for new backups of its owner. The caller stores the backup.
func (g *Registry) Assign(tx *store.Tx, b *model.DataBackup) error {
	bucketID, err := g.Buckets.CurrentID()
	if err != nil {
		return err
	}

	all, _, err := Records.List(tx, store.Query{Index: "ownerId", Value: b.OwnerID()})
	if err != nil {
		return err
	}

	r := &Repository{ID: tasks.NewID(), OwnerID: b.OwnerID(), ProjectID: b.ProjectID, BucketID: bucketID}
	r.TidyTime = g.Now() + tidyEvery.Milliseconds()
	if bucketID == "" {
		r.Replica = g.Replica
	}
	if i := slices.IndexFunc(all, func(o *Repository) bool { return o.BucketID == bucketID && !o.Damaged }); i >= 0 {
		r = all[i]
	}

	b.RepositoryID, b.BucketID = r.ID, r.BucketID
	return Records.Put(tx, r)
}

// Forget has the data of a backup deleted: at once, or with the daily work on its repository.
func Forget(tx *store.Tx, b *model.DataBackup, atOnce bool) error {
	return change(tx, b.RepositoryID, func(r *Repository) {
		if r.Forgotten = append(r.Forgotten, b.ID); atOnce {
			r.TidyTime = 0
		}
	})
}

func change(tx *store.Tx, id string, edit func(*Repository)) error {
	if id == "" {
		return nil
	}

	r, err := Records.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	edit(r)
	return Records.Put(tx, r)
}

// InBucket reports whether a bucket has repositories.
func (g *Registry) InBucket(id string) (bool, error) {
	n, err := Records.Count(g.Store, store.Query{Index: "bucketId", Value: id})
	return n > 0, err
}

func (g *Registry) files(r *Repository) (blob.Store, error) {
	if r.BucketID != "" {
		return g.Buckets.Open(r.BucketID)
	}

	if _, err := os.Stat(g.Dir.Path(r.folder())); err != nil && r.Replica != g.Replica {
		return nil, model.Errorf(model.CodeBackupNotFound, "only server %s has the backup's files", r.Replica).
			WithAction("ask an operator to copy its folder backups/contents to all servers")
	}
	return g.Dir, nil
}

func (g *Registry) usersOf(id string) *semaphore.Weighted {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.users == nil {
		g.users = map[string]*semaphore.Weighted{}
	}
	if g.users[id] == nil {
		g.users[id] = semaphore.NewWeighted(exclusive)
	}
	return g.users[id]
}

// Find returns an error unless the storage answers, and has the snapshots of a backup. It reads none of their data.
func (g *Registry) Find(ctx context.Context, b *model.DataBackup) error {
	if _, err := g.Gateway.Find(ctx); err != nil || g.Buckets.Offline {
		return err
	}

	r, err := store.Lookup(g.Store, Records, b.RepositoryID, model.CodeBackupNotFound)
	if err != nil {
		return err
	}
	files, err := g.files(r)
	if err != nil {
		return err
	}

	stored, err := files.List(ctx, r.folder()+"/snapshots")
	if err != nil {
		return g.Buckets.Conceal(err)
	}

	for _, part := range b.Saved() {
		if !slices.ContainsFunc(stored, func(e blob.Entry) bool { return strings.HasPrefix(e.Name, part.Snapshot) }) {
			return model.Errorf(model.CodeBackupDamaged, "the storage no longer has %s of backup %s", part.Name, b.Name).WithAction("choose another backup")
		}
	}
	return nil
}
