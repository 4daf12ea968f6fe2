package simulation

import (
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// withoutVoters returns the view after the loss of the nodes of each role that has a leader, except for its first few.
func (c *cluster) withoutVoters(kept int) kind.View {
	const silence = 10 * time.Minute
	v := c.world.View
	v.Now, v.Nodes = v.Now+silence.Milliseconds(), slices.Clone(v.Nodes)
	for _, role := range c.described.Roles {
		seen := 0
		for i := range v.Nodes {
			if n := &v.Nodes[i]; n.VM.Role == role.Name && hasLeader(role) {
				if seen++; seen > kept {
					n.Missing, n.Silent = true, silence.Milliseconds()
				}
			}
		}
	}
	return v
}

const noRevival = skipped("the kind has no quorum, or no script revive")

// revive recovers the cluster from one node of each quorum.
func (c *cluster) revive() (string, error) {
	recoverer, ok := c.Kind.(kind.Recoverer)
	if !ok {
		return "", noRevival
	}
	w, v := c.world, c.withoutVoters(1)
	r, err := recoverer.PlanRecovery(v, model.ClusterRecoverOperation{})
	if err != nil || r.Obstacle != "" {
		return "", noRevival
	}
	w.View = v
	w.Recover(r)
	return "recovered from " + w.ByID(r.Survivors[0]).VM.Name, c.settle(c.without(r.Abandoned))
}

// rebuild recovers the cluster from its backup.
func (c *cluster) rebuild() (string, error) {
	recoverer, ok := c.Kind.(kind.Recoverer)
	if !ok || c.backup == nil {
		return "", noBackups
	}
	w, v := c.world, c.withoutVoters(0)
	retired, err := recoverer.PlanRebuild(v, c.backup, c.origin)
	if err != nil {
		return "", skipped(model.AsError(err).Message)
	}
	w.View, c.downloaded = v, false
	v.Cluster.State, v.Cluster.TaskID = model.ClusterResizing, "task-rebuild"
	v.Cluster.Restore = &model.RunningRestore{BackupID: backupID, StartedTime: v.Now, Retired: retired}
	return "recovered from the backup", c.checkRestored(c.settle(c.without(retired)))
}

func (c *cluster) without(ids []string) func() bool {
	return func() bool {
		return !slices.ContainsFunc(c.world.View.Nodes, func(n kind.Node) bool { return slices.Contains(ids, n.VM.ID) })
	}
}

// Recover starts a recovery from survivors.
func (w *World) Recover(r kind.Recovery) {
	spec := w.View.Cluster
	spec.State, spec.TaskID = model.ClusterResizing, "task-recover"
	spec.Recovery = &model.RunningRecovery{StartedTime: w.View.Now, Survivors: r.Survivors, Abandoned: r.Abandoned}
	for _, id := range r.Abandoned {
		w.ByID(id).VM.PowerOff = true
	}
}
