// Package rotations replaces the keys of clusters. A key passes three stages: the nodes trust the new one, use it, and
// drop the old one. The cluster's record has the stage, and its kind brings the nodes there. This package only moves
// a key on once the kind has confirmed the stage, so a dead node or a restart of the server delays a rotation, and never hurries it.
package rotations

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Service lists keys, and starts and stops their rotation.
type Service struct {
	*clusters.Core
	tasks.Writer
}

func (s *Service) offered(clusterID string) (kind.View, []kind.Key, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return kind.View{}, nil, err
	}
	k, err := s.KindOf(cl)
	if err != nil {
		return kind.View{}, nil, err
	}

	v, err := s.View(cl)
	rotator, rotates := k.(kind.Rotator)
	if err != nil || !rotates {
		return v, nil, err
	}
	return v, rotator.Keys(v), nil
}

// Keys lists the keys of a cluster that can be rotated.
func (s *Service) Keys(_ context.Context, clusterID string) (model.ClusterKeys, error) {
	v, offered, err := s.offered(clusterID)
	all := model.ClusterKeys{Items: []model.ClusterKey{}}
	for _, k := range offered {
		all.Items = append(all.Items, model.ClusterKey{
			KeyState: v.Cluster.Keys.Of(k.Name), Description: k.Description, Announced: k.Announced,
			Certificates: string(v.Keyring().Bundle(k.CA)),
		})
	}
	return all, err
}

// RotateKeys starts the task that takes keys as far as a spec asks.
func (s *Service) RotateKeys(ctx context.Context, clusterID string, spec model.KeyRotationSpec) (*model.Task, error) {
	_, offered, err := s.offered(clusterID)
	if err != nil {
		return nil, err
	}
	if err := s.RequireUpgraded(ctx, "would not know the new keys"); err != nil {
		return nil, err
	}

	task := s.NewTask(model.OpRotateKeys, model.Entity{ID: clusterID, Kind: "cluster"}, model.OpRotateKeys)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.AdmitChange(tx, cl, model.OpRotateKeys); err != nil {
			return err
		}

		p, err := newPlan(cl, offered, spec, s.Now())
		if err != nil {
			return err
		}

		cl.Keys, cl.Rotation = p.states, &model.RunningRotation{TaskID: task.ID, Goals: p.goals}
		task.Steps[0].Warnings = p.warnings
		names := strings.Join(slices.Sorted(maps.Keys(p.goals)), ", ")
		task.Steps[0].Options = map[string]string{model.OptionChange: string(p.action) + " " + names}
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// Stop leaves a cluster's keys at their stages. The service's writer must come from Canceling.
func (s *Service) Stop(ctx context.Context, clusterID string) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, model.Entity{ID: clusterID, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}

		cl.Rotation = nil
		return tasks.PutWithCluster(tx, task, cl)
	})
}

// Follower returns the reconciler that moves keys to their next stages, and ends the tasks.
func Follower(c *clusters.Core) sidetask.Follower {
	return sidetask.Follower{
		Base: c.Base, Clusters: c, Step: model.OpRotateKeys, Act: moveOn,
		Check: func(_ kind.Kind, v kind.View) (kind.Progress, error) { return progress(v.Cluster), nil },
		End: func(tx *store.Tx, cl *model.Cluster) error {
			cl.Rotation = nil
			return store.Clusters.Put(tx, cl)
		},
	}
}

func moveOn(ctx context.Context, w tasks.Writer, v kind.View) error {
	if slices.Equal(advance(v.Cluster), v.Cluster.Keys) {
		return nil
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, v.Cluster.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}

		cl.Keys = advance(cl)
		return store.Clusters.Put(tx, cl)
	})
}

// Lend gives a cluster those secrets of a backup that it has replaced since. Its kind uses them only to read the
// backup's data, and then forgets them.
func Lend(tx *store.Tx, cl *model.Cluster, origin map[string]kind.Secret) error {
	stored, err := clusters.Secrets.Get(tx, cl.ID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	lacking := kind.Keyring{States: cl.Keys, Stored: stored.Secrets}.Lacking(origin)
	if len(lacking) == 0 {
		return nil
	}

	changed := *stored
	maps.Copy(lacking, stored.Secrets)
	changed.Secrets = lacking
	return clusters.Secrets.Put(tx, &changed)
}
