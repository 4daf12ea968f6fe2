package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// request is a command that starts an operation.
type request struct {
	operation string
	// command follows "pleiad". The result of choose, if any, follows the command.
	command string
	choose  func(w *world, r *rand.Rand) string
	send    sender
}

type sender func(ctx context.Context, w *world, args []string) (*model.Task, error)

var errNoSuchObject = model.Errorf(model.CodeInvalidEntity, "the script names something that does not exist")

var requests = []request{
	{model.OpResizeCluster, "cluster resize db --control-plane", chooseSize, resizeControlPlane},
	{model.OpResizeCluster, "cluster resize db", among("0", "1", "2"), resizeWorkers},
	{model.OpChangeClusterVersion, "cluster upgrade db --skip-checks --image-id", among(images...), upgrade},
	{model.OpUpdateCluster, "cluster update db --set", chooseSetting, updateSetting},
	{model.OpUpdateCluster, "cluster update db --vm-flavor", among(flavors...), updateFlavor},
	{model.OpGrowDataDisks, "cluster update db --data-disk-size", among("30", "40"), growDisks},
	{model.OpReplaceNode, "node replace", chooseNode, replaceNode},
	{model.OpRestartNode, "node restart", chooseRestart, restartNode},
	{model.OpRunAction, "cluster run db", chooseAction, runAction},
	{model.OpRotateKeys, "cluster key rotate db", nil, rotateKeys(model.KeyActionRotate)},
	{model.OpRotateKeys, "cluster key drop db", nil, rotateKeys(model.KeyActionDrop)},
	{model.OpCreateBackup, "cluster backup create db", nil, backUp},
	{model.OpTestRestore, "cluster backup test db", nil, testRestore},
	{model.OpRestore, "cluster backup restore newest", nil, restore},
	{model.OpRecover, "cluster recover db", among("", "", "--backup newest"), recoverCluster},
	{model.OpResumeCluster, "cluster resume db", nil, resume},
	{model.OpCheckUpgrade, "cluster upgrade db --image-id", among(images...), checkUpgrade},
	{model.OpEnterMaintenance, "host enter-maintenance", chooseHost, evacuate},
	{"EXIT_MAINTENANCE_MODE", "host exit-maintenance", among(hosts...), returnHost},
	{model.OpCancel, "task cancel", chooseTask, cancel},
	{model.OpUpdateCluster, "cluster protect db", nil, protect(true)},
	{model.OpUpdateCluster, "cluster unprotect db", nil, protect(false)},
	{model.OpDeleteCluster, "cluster delete db", nil, deleteCluster},
}

func pick[T any](r *rand.Rand, from []T) (none T) {
	if len(from) == 0 {
		return none
	}
	return from[r.IntN(len(from))]
}

func among(values ...string) func(*world, *rand.Rand) string {
	return func(_ *world, r *rand.Rand) string { return pick(r, values) }
}

func (w *world) existing() []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.deleted })
}

// nodeNamed returns nil if there is no such node.
func (w *world) nodeNamed(name string) *node {
	for _, n := range w.existing() {
		if n.name() == name {
			return n
		}
	}
	return nil
}

// chooseNode prefers the primary, which has the most to lose.
func chooseNode(w *world, r *rand.Rand) string {
	if w.primary != nil && r.IntN(3) == 0 {
		return w.primary.name()
	}
	if n := pick(r, w.existing()); n != nil {
		return n.name()
	}
	return "none"
}

func chooseHost(w *world, r *rand.Rand) string {
	if v := standalone(w); v != nil && r.IntN(2) == 0 {
		return v.Host
	}
	if n := pick(r, w.existing()); n != nil {
		return n.vm.Host
	}
	return hosts[0]
}

func chooseSize(w *world, r *rand.Rand) string {
	size := pick(r, []string{"1", "1", "3", "3", "5"})
	if size != "5" && r.IntN(2) == 0 {
		return size + " --node " + chooseNode(w, r)
	}
	return size
}

func chooseSetting(w *world, r *rand.Rand) string {
	return w.profile.setting + "=" + pick(r, w.profile.values)
}

func chooseRestart(w *world, r *rand.Rand) string {
	return chooseNode(w, r) + pick(r, []string{"", "", "", "", " --force"})
}

func chooseAction(w *world, r *rand.Rand) string {
	return pick(r, []string{"switchover", "start-over"}) + " --node " + chooseNode(w, r)
}

// chooseTask names a task by its operation, because ids differ between runs.
func chooseTask(w *world, r *rand.Rand) string {
	if t := pick(r, openTasks(w)); t != nil {
		return t.Operation
	}
	return "none"
}

func resizeControlPlane(ctx context.Context, w *world, args []string) (*model.Task, error) {
	op := model.ClusterResizeOperation{NewControlPlaneCount: new(must(strconv.Atoi(args[0])))}
	if len(args) > 2 {
		op.Nodes = args[2:]
	}
	return w.Clusters.ResizeCluster(ctx, w.clusterID, op)
}

func resizeWorkers(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Clusters.ResizeCluster(ctx, w.clusterID, model.ClusterResizeOperation{NewWorkerCount: new(must(strconv.Atoi(args[0])))})
}

func (w *world) imageID(version string) string { return w.in.ids[w.profile.name+"-"+version] }

func upgrade(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Clusters.ChangeClusterVersion(ctx, w.clusterID, model.ClusterChangeVersionOperation{NewImageID: w.imageID(args[0])})
}

func checkUpgrade(ctx context.Context, w *world, args []string) (*model.Task, error) {
	op := model.ClusterChangeVersionOperation{NewImageID: w.imageID(args[0])}
	return w.Upgrades.CheckUpgrade(ctx, w.clusterID, model.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: op, Start: true})
}

func updateSetting(ctx context.Context, w *world, args []string) (*model.Task, error) {
	value := args[0][len(w.profile.setting)+1:]
	return w.Clusters.UpdateCluster(ctx, w.clusterID, model.ClusterUpdateSpec{Settings: map[string]string{w.profile.setting: value}})
}

func updateFlavor(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Clusters.UpdateCluster(ctx, w.clusterID, model.ClusterUpdateSpec{VMFlavor: args[0]})
}

func growDisks(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Clusters.UpdateCluster(ctx, w.clusterID, model.ClusterUpdateSpec{DataDiskGB: must(strconv.Atoi(args[0]))})
}

func replaceNode(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Servicing.Replace(ctx, w.clusterID, args[0], model.NodeReplaceSpec{})
}

func restartNode(ctx context.Context, w *world, args []string) (*model.Task, error) {
	force := len(args) > 1
	task, err := w.Servicing.Restart(ctx, w.clusterID, args[0], model.NodeRestartSpec{Force: force})
	if force && err == nil {
		w.harm(w.nodeNamed(args[0]))
	}
	return task, err
}

func runAction(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Actions.RunAction(ctx, w.clusterID, model.ClusterActionSpec{Name: args[0], Node: args[2]})
}

func backUp(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Backups.CreateBackup(ctx, w.clusterID, model.ClusterBackupCreateSpec{Name: fmt.Sprint("backup-", w.moves)})
}

func testRestore(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.RestoreTests.TestRestore(ctx, w.clusterID)
}

func (w *world) newestBackup() (id string) {
	all, _, err := store.ClusterBackups.List(w.store, store.Query{})
	check(err)
	for _, b := range all {
		if b.State == model.StateReady {
			id = max(id, b.ID)
		}
	}
	return id
}

func restore(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Backups.RestoreCluster(ctx, w.clusterID, model.ClusterRestoreOperation{BackupID: w.newestBackup()})
}

func recoverCluster(ctx context.Context, w *world, args []string) (*model.Task, error) {
	var op model.ClusterRecoverOperation
	if len(args) > 0 {
		op.BackupID = w.newestBackup()
	}

	task, err := w.Backups.RecoverCluster(ctx, w.clusterID, op)
	if err == nil && op.BackupID == "" && !w.harmed && !w.delayed {
		fail(ruleData, "a recovery gives up data, although nothing has failed")
	}
	return task, err
}

func resume(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Clusters.ResumeCluster(ctx, w.clusterID)
}

func evacuate(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Hosts.EnterMaintenance(ctx, w.in.ids[args[0]])
}

func returnHost(ctx context.Context, w *world, args []string) (*model.Task, error) {
	return w.Hosts.ExitMaintenance(ctx, w.in.ids[args[0]])
}

func cancel(ctx context.Context, w *world, args []string) (*model.Task, error) {
	for _, t := range openTasks(w) {
		if t.Operation == args[0] {
			return w.CancelTask(ctx, t.ID)
		}
	}
	return nil, errNoSuchObject
}

func deleteCluster(ctx context.Context, w *world, _ []string) (*model.Task, error) {
	return w.Clusters.Delete(ctx, w.clusterID, model.ClusterDeleteOptions{})
}

func protect(on bool) func(context.Context, *world, []string) (*model.Task, error) {
	return func(ctx context.Context, w *world, _ []string) (*model.Task, error) {
		var spec model.ClusterUpdateSpec
		spec.DeletionProtection = &on
		return w.Clusters.UpdateCluster(ctx, w.clusterID, spec)
	}
}
