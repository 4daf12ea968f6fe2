// Package upgrades decides when clusters change their image, which package clusters then carries out.
//
// Everything starts with a check, a short task of a cluster in which its kind looks for obstacles. A check
// that passes can start the upgrade in the same transaction. Users ask for checks, and so do a
// cluster's upgrade window (Follower) and an operator's rollout (Roller).
package upgrades

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Service starts checks and rollouts.
type Service struct {
	*clusters.Core
	tasks.Writer
}

// within is a writer that runs each operation's changes through a function, in the same transaction.
type within struct {
	writer tasks.Writer
	run    func(tx *store.Tx, change func(*store.Tx) error) error
}

func (w within) Update(ctx context.Context, change func(*store.Tx) error) error {
	return w.writer.Update(ctx, func(tx *store.Tx) error { return w.run(tx, change) })
}

func (w within) UpdateLedgers(ctx context.Context, change func(*store.Tx) error) error {
	return w.writer.UpdateLedgers(ctx, func(tx *store.Tx) error { return w.run(tx, change) })
}

var errRehearsed = errors.New("the change was only rehearsed")

// rehearse returns the error that a change of version would get, and stores nothing.
func (s *Service) rehearse(ctx context.Context, clusterID string, op model.ClusterChangeVersionOperation) error {
	rollBack := within{s.Writer, func(tx *store.Tx, change func(*store.Tx) error) error {
		if err := change(tx); err != nil {
			return err
		}
		return errRehearsed
	}}
	_, err := (&clusters.Service{Core: s.Core, Writer: rollBack}).ChangeClusterVersion(ctx, clusterID, op)
	if errors.Is(err, errRehearsed) {
		return nil
	}
	return err
}

// refusalOf returns the error of an operation if its cause is in the cluster or the image, and
// nil if a second attempt may succeed.
func refusalOf(err error) *model.Error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code.Status() >= 500 {
		return nil
	}
	return e
}

// refuseConversion keeps windows and rollouts from major upgrades, which stop a cluster and can break its applications.
func refuseConversion(c *clusters.Core, cl *model.Cluster, img *model.Image) error {
	k, err := c.Kinds.Of(img.Node)
	if err != nil || !kind.Converts(k, cl.Version, img.Node) {
		return err
	}
	return model.Errorf(model.CodeInvalidEntity, "cluster %s has version %s, and only its users can decide to convert its data to %s",
		cl.Name, cl.Version, img.Node.Version).WithAction("run 'pleiad cluster upgrade %s --image-id %s' when it suits you", cl.Name, img.ID)
}
