package kubernetes

import (
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A backup holds the cluster's keys in etcd. A control plane node reads them with the API server's
// credentials, so it works the same wherever etcd runs, and never includes another cluster.

const (
	stepSave   = "save"
	stepUpload = "upload-backup"

	// backupProgram is also the name of its component in the node image.
	backupProgram = "etcd-backup"
	// fileOnlyVersion of that component is in the images whose nodes cannot stream a backup.
	fileOnlyVersion = "v1.0.0"
	backupFile      = "/var/lib/pleiad/backup.gz"
	// backupTimeout limits each step that handles a backup, in seconds.
	backupTimeout = 600
)

var _ kind.Restorer = Kind{}

// SupportsBackups is false for older images, whose agents would also refuse the steps.
func (Kind) SupportsBackups(image *model.NodeImage) bool {
	return image != nil && image.Components[backupProgram] != ""
}

// BackupMethod is the same for all images.
func (Kind) BackupMethod(*model.NodeImage) kind.BackupMethod {
	return kind.BackupMethod{Format: "json.gz"}
}

// BeforeRestore is false, because a restore begins by replacing a node.
func (Kind) BeforeRestore(kind.View) bool { return false }

// PlanBackup chooses the leader. A copy of the cluster inherits only the key that decrypts its
// Secrets, so that no credential is valid in both.
func (k Kind) PlanBackup(v kind.View) (string, kind.Origin, error) {
	c := newCluster(&v)
	id, err := c.BackupNode(func(n *node) bool { return k.SupportsBackups(n.Node.Image) })
	if err != nil {
		return "", kind.Origin{}, err
	}
	origin := kind.Origin{Volumes: map[string][]string{}, Secrets: originSecrets(v)}
	for _, n := range registeredWorkers(c) {
		origin.Nodes = append(origin.Nodes, n.Node.VM.ID)
		if ids := volumesOf(n.Node.VM); ids != nil {
			origin.Volumes[n.Node.VM.ID] = ids
		}
	}
	return id, origin, nil
}

func volumesOf(vm *model.VM) (ids []string) {
	for _, d := range vm.AttachedDisks {
		if d.Kind == model.FlavorPersistentDisk && !d.Scratch {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// BackupSteps implements kind.Restorer.
func (Kind) BackupSteps(v kind.View) []plan.Step {
	return lifecycle.BackupSteps(newCluster(&v), func(n *node) []plan.Step { return backupSteps(v.Cluster, n) })
}

// BackupFailure gives up after a few attempts, or if the node is gone.
func (Kind) BackupFailure(v kind.View) *model.Error {
	return lifecycle.BackupFailure(newCluster(&v), func(n *node) []plan.Step { return backupSteps(v.Cluster, n) })
}

// BackupTimeout is ample, because etcd's quota limits the size.
func (Kind) BackupTimeout() time.Duration { return 30 * time.Minute }

// appendBackupSteps adds the running backup to its node's plan, where a failure cannot affect the cluster.
func appendBackupSteps(c *model.Cluster, masters nodeList) {
	for _, n := range masters {
		n.Append(nodestate.LaneBackup, backupSteps(c, n)...)
	}
}

// backupSteps returns the steps of the running backup, if this node takes it.
func backupSteps(c *model.Cluster, n *node) []plan.Step {
	if c.Backup == nil || c.Backup.NodeID != n.Node.VM.ID {
		return nil
	}
	servers := []string{loopbackURL}
	if hasEtcdNodes(c) {
		servers = toldServers(n)
	}
	if n.Node.Image != nil && n.Node.Image.Components[backupProgram] != fileOnlyVersion {
		save := &plan.Command{Argv: []string{backupProgram, "-prefix", etcdPrefix(c), "save", "/dev/stdout"}, Env: etcdClientEnv(servers)}
		return []plan.Step{{ID: stepSave, Title: "Save the cluster's objects",
			Transfer: &plan.Transfer{BackupID: c.Backup.BackupID, From: save, Upload: true, TimeoutSeconds: backupTimeout}}}
	}
	return []plan.Step{
		{ID: stepSave, Title: "Save the cluster's objects", Command: &plan.Command{
			Argv: []string{backupProgram, "-prefix", etcdPrefix(c), "save", backupFile},
			Env:  append(etcdClientEnv(servers), "BACKUP="+c.Backup.BackupID), TimeoutSeconds: backupTimeout}},
		{ID: stepUpload, Title: "Upload the backup",
			Transfer: &plan.Transfer{BackupID: c.Backup.BackupID, Path: backupFile, Upload: true, TimeoutSeconds: backupTimeout}},
	}
}

func etcdPrefix(c *model.Cluster) string {
	if hasEtcdNodes(c) {
		return "/clusters/" + c.ID + "/"
	}
	return "/registry/"
}

// etcdClientEnv returns the environment in which a program uses etcd as the API server does.
func etcdClientEnv(servers []string) []string {
	return []string{"ETCDCTL_ENDPOINTS=" + strings.Join(servers, ","), "ETCDCTL_CACERT=" + pkiDir + "/etcd/ca.crt",
		"ETCDCTL_CERT=" + pkiDir + "/apiserver-etcd-client.crt", "ETCDCTL_KEY=" + pkiDir + "/apiserver-etcd-client.key"}
}

// registeredWorkers returns the wanted workers that have been Ready.
func registeredWorkers(c *lifecycle.Cluster) nodeList { return c.Workers.Where(lifecycle.IsMember) }
