package kubernetes

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// backupCommand executes one of these commands of a scenario:
//
//	back-up            starts a backup
//	backup-failure     prints why the backup cannot succeed
//	restore VERSION    starts to restore the last backup, as if it had this version
//	restored           ends the restore
//	lost               prints why the control plane must be rebuilt
//	host-silent NODE   the node's host does not answer
//	cut-off NODE       the worker cannot reach the API
func (w *world) backupCommand(name string, args []string) ([]string, error) {
	c, k := w.View.Cluster, Kind{}
	switch name {
	case "back-up":
		w.View.Image.Components = map[string]string{backupProgram: "v1.0.0"}
		node, origin, err := k.PlanBackup(w.View)
		c.Backup, w.origin = &model.RunningBackup{BackupID: "backup", NodeID: node}, origin
		return nil, err
	case "backup-failure":
		if err := k.BackupFailure(w.View); err != nil {
			return []string{err.Error()}, nil
		}
		return []string{"none"}, nil
	case "restore":
		retired, err := k.PlanRestore(w.View, &model.ClusterBackup{Meta: model.Meta{Name: "b"}, Version: args[0], ServiceCIDR: c.ServiceCIDR}, w.origin)
		if err != nil {
			return []string{err.Error()}, nil
		}
		c.Backup, c.Restore = nil, &model.RunningRestore{BackupID: "backup", StartedTime: w.View.Now, Retired: retired}
		c.State, c.TaskID = model.ClusterResizing, "task-restore"
		return []string{"retire " + strings.Join(retired, " ")}, nil
	case "restored":
		c.Restore = nil
	case "lost":
		return []string{cmp.Or(k.Lost(w.View), "no")}, nil
	case "host-silent":
		w.Node(args[0]).HostSilent = true
	case "cut-off":
		w.Agents.Observe(args[0], observeEndpoint, []string{apiFails})
	}
	return nil, nil
}

func TestRestoreRetiresWorkersWithNewVolumes(t *testing.T) {
	c := &model.Cluster{Meta: model.Meta{ID: "id", Name: "demo"}, Type: model.Kubernetes, Version: testImage().Version, WorkerCount: 3}
	Kind{}.Default(c)
	w := newWorld(c)
	w.Settle(t, 50)
	unchanged, from, to := w.Node("demo-worker-0").VM, w.Node("demo-worker-1").VM, w.Node("demo-worker-2").VM
	unchanged.AttachedDisks = []model.AttachedDisk{{ID: "stays", Kind: model.FlavorPersistentDisk}}
	from.AttachedDisks = []model.AttachedDisk{{ID: "moves", Kind: model.FlavorPersistentDisk}}
	if _, err := w.backupCommand("back-up", nil); err != nil {
		t.Fatal(err)
	}
	from.AttachedDisks, to.AttachedDisks = nil, from.AttachedDisks

	got, err := Kind{}.PlanRestore(w.View, &model.ClusterBackup{Version: c.Version, ServiceCIDR: c.ServiceCIDR}, w.origin)
	if want := []string{w.Node("demo-master-0").VM.ID, to.ID}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got retired nodes %v, %v, want %v", got, err, want)
	}
}

func TestCopyOmitsKeysOfAddOns(t *testing.T) {
	skip := regexp.MustCompile("^(" + strings.Join(identityKeys, "|") + ")")
	for secret, want := range map[string]bool{
		"pleiad-storage/storage-controller": true, "ingress/default-certificate": true, "kube-system/metrics-server": true,
		"metallb-system/speaker": true, "ingress/shop": false, "default/speaker": false,
	} {
		if got := skip.MatchString("secrets/" + secret); got != want {
			t.Errorf("%s: got omitted %t, want %t", secret, got, want)
		}
	}
}
