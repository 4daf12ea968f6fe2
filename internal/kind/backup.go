package kind

import (
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Restorer is a Kind whose clusters can be backed up and restored. Its decisions carry out
// Cluster.Backup and Cluster.Restore, with plan.Transfer steps for the file.
type Restorer interface {
	// SupportsBackups reports whether the nodes of an image can take and restore backups.
	SupportsBackups(image *model.NodeImage) bool

	// BackupMethod says how they do that.
	BackupMethod(image *model.NodeImage) BackupMethod

	// PlanBackup returns the node that can take a backup now, and what a restore will need.
	PlanBackup(v View) (nodeID string, origin Origin, err error)

	// BackupSteps returns the steps of the running backup for its node, as a decision would.
	BackupSteps(v View) []plan.Step

	// BackupFailure returns why the running backup cannot succeed, or nil.
	BackupFailure(v View) *model.Error

	// BackupTimeout limits a backup from its request to the end of the upload.
	BackupTimeout() time.Duration

	// PlanRestore returns the ids of the nodes that a restore replaces, or refuses the backup.
	// For a new cluster, the view has only Cluster and Image.
	PlanRestore(v View, backup *model.ClusterBackup, origin Origin) (retired []string, err error)

	// BeforeRestore reports whether the running restore has changed nothing yet, so that it can be abandoned.
	BeforeRestore(v View) bool

	// Lost returns why only a restore can repair the cluster, or "". A restore discards recent
	// changes, so the kind must be certain.
	Lost(v View) string
}

// BackupMethod describes the backups of an image.
type BackupMethod struct {
	// Format is the extension for the name of a backup's file, or "".
	Format string `yaml:"format"`
	// Log is set if nodes save their changes between backups.
	Log bool `yaml:"changeLog"`
	// Incremental is set if a backup can have only the changes since a full one. It needs Log.
	Incremental bool `yaml:"incremental"`
}

// Origin describes a cluster at the time of a backup.
type Origin struct {
	// Nodes are the ids of the nodes that can keep running when the backup is restored.
	Nodes []string `json:"nodes,omitempty"`
	// Parts are the ids of the further nodes that each add their share of sharded data.
	Parts []string `json:"parts,omitempty"`
	// Volumes has the ids of the persistent disks that each of these nodes had.
	Volumes map[string][]string `json:"volumes,omitempty"`
	// Secrets are inherited by a cluster that is created from the backup.
	Secrets map[string]Secret `json:"secrets,omitempty"`
}

// backupAttempts is how often a node may fail at a step of a backup.
const backupAttempts = 3

// BackupFailure returns the error of a backup's step that a node has tried too often, or nil.
func BackupFailure(n Node, steps []plan.Step) *model.Error {
	exhausted := slices.DeleteFunc(slices.Clone(steps), func(s plan.Step) bool {
		r := n.Report.Result(s.ID)
		return r == nil || r.Attempts < backupAttempts
	})
	return n.Report.Failure(n.VM.Name, plan.Plan{Steps: exhausted})
}
