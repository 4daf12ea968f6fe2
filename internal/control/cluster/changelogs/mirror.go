package changelogs

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const (
	// serverSkew allows for the clocks of other servers.
	serverSkew      = 5 * time.Minute
	parallelMirrors = 2
)

// Peers reaches the other replicas.
type Peers interface {
	// ChangesFile streams what ExportChanges writes on the replica at one of these URLs. The caller closes it.
	ChangesFile(ctx context.Context, endpoints []string, id, name string) (io.ReadCloser, error)
}

// ExportChanges writes an encrypted file for another replica, or the list of a log's files if name is "".
func (s *Service) ExportChanges(ctx context.Context, id, name string, w io.Writer) error {
	l, err := store.Lookup(s.Store, Logs, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}
	if name == "" {
		all, err := s.Dir.List(ctx, l.folder())
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(all)
	}
	file, err := s.file(l, name)
	if err != nil {
		return err
	}
	content, err := s.Dir.Open(ctx, file.Name)
	if err != nil {
		return s.explain(name, err)
	}
	_, err = io.Copy(w, content)
	return errors.Join(err, content.Close())
}

// Mirror keeps this replica's copy of the logs that are in no bucket. After each mark, it fetches the
// files that other replicas have received.
type Mirror struct {
	*Core
	Replica string
	// Peers is nil if there are no other replicas.
	Peers Peers
}

// Run works until ctx ends.
func (m Mirror) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	queue := reconcile.NewQueue()
	changes := Logs.Watch(ctx, m.Store, store.WatchOptions{Present: true})
	wg.Go(func() {
		for e := range changes {
			if e.Old == nil || e.New == nil || e.Old.Until != e.New.Until || e.Old.From != e.New.From {
				queue.Add(e.ID)
			}
		}
	})
	if err := m.addPresent(ctx, queue); err != nil {
		m.Log.Error("cannot list the folders of change logs", "error", err)
	}
	queue.Serve(ctx, parallelMirrors, m.sync)
}

// addPresent enqueues the folders on disk, except those that a restore of the store may have forgotten.
func (m Mirror) addPresent(ctx context.Context, queue *reconcile.Queue) error {
	restores, _, err := store.Restores.List(m.Store, store.Query{})
	if err != nil {
		return err
	}
	folders, err := m.Dir.List(ctx, "")
	for _, f := range folders {
		if !slices.ContainsFunc(restores, func(r *model.Restore) bool { return r.MayHaveForgotten(f.Name) }) {
			queue.Add(f.Name)
		}
	}
	return err
}

func (m Mirror) sync(ctx context.Context, id string) error {
	l, err := Logs.Get(m.Store, id)
	if errors.Is(err, store.ErrNotFound) {
		return os.RemoveAll(m.Dir.Path(id))
	} else if err != nil || l.BucketID != "" {
		return err
	}
	if err := blob.DeleteWhere(ctx, m.Dir, l.folder(), l.outdated(serverSkew)); err != nil || m.Peers == nil {
		return err
	}
	replicas, _, err := store.Replicas.List(m.Store, store.Query{})
	for _, r := range replicas {
		if r.ID != m.Replica && r.State == model.ReplicaReady {
			err = errors.Join(err, m.fetch(ctx, l, r))
		}
	}
	return err
}

func (m Mirror) fetch(ctx context.Context, l *Log, from *model.Replica) error {
	ctx, cancel := context.WithTimeout(ctx, filesTimeout)
	defer cancel()
	get := func(name string, read func(io.Reader) error) error {
		body, err := m.Peers.ChangesFile(ctx, from.Endpoints, l.ID, name)
		if err != nil {
			return err
		}
		return errors.Join(read(body), body.Close())
	}
	var theirs []blob.Entry
	if err := get("", func(r io.Reader) error { return json.NewDecoder(r).Decode(&theirs) }); err != nil {
		return err
	}
	for _, e := range slices.DeleteFunc(theirs, l.outdated(serverSkew)) {
		file, unfinished := m.file(l, e.Name)
		if unfinished != nil || file.Check(ctx) == nil {
			continue
		}
		if err := get(e.Name, func(r io.Reader) error { return m.Dir.PutAt(file.Name, r, e.Stored) }); err != nil {
			return err
		}
	}
	return nil
}
