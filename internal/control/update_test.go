package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const tunable = `type: DB
endpoint: {scheme: tcp, port: 5432}
settings:
  - {name: cache, type: integer, default: 100, change: restart}
  - {name: mode, default: fast, choices: [fast, safe, broken, stuck], change: reload}
  - {name: pageSize, type: integer, default: 8}
refusals: [{setting: cache, when: gt .Settings.cache .Node.MemoryMB, message: "it has {{.Node.MemoryMB}} MB"}]
actions:
  - {name: vacuum, description: Works., script: vacuum}
  - {name: fail, description: Fails., script: broken}
  - {name: hang, description: Hangs., script: stuck, needsNode: true}
roles:
  - name: server
    group: controlPlane
    count: 3
    votes: true
    ports: [5432]
    disk: {path: /data, sizeGb: 4}
    files: {/etc/users: {text: "{{range .Logins}}{{.User}} {{.Role}} {{.Password}}{{end}}"}}
    ready: ping
    reload: reread
    duty: ask
access: {loginRoles: [{name: writer}, {name: reader}]}
`

type (
	updateSpec = model.ClusterUpdateSpec
	byName     = map[string]string
)

// updateWorld has a cluster of the type DB. Its nodes fail commands with the word "broken", and hang in
// those with "stuck". Those of the flavor "tiny" fail every step.
type updateWorld struct {
	*kindWorld
	id       string
	stuck    chan struct{}
	observed atomic.Pointer[[]plan.Observed]
	users    atomic.Value
}

func newUpdateWorld(t *testing.T, servers int) *updateWorld {
	w := &updateWorld{kindWorld: newKindWorld(t), stuck: make(chan struct{}, 16)}
	w.observed.Store(&[]plan.Observed{})
	w.Nodes.Observe = func() []plan.Observed { return *w.observed.Load() }
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		vm, err := store.VMs.Get(w.Store, node.NodeID)
		switch command := fmt.Sprint(step.Command); {
		case err != nil:
			return err
		case strings.Contains(command, "broken"), vm.Flavor == "tiny" && step.Probe != nil:
			return errors.New("out of order")
		case strings.Contains(command, "stuck"):
			w.stuck <- struct{}{}
			<-ctx.Done()
		case step.ID == "files":
			w.users.Store(string(step.Files[0].Content))
		}
		return ctx.Err()
	}
	for name, gb := range map[string]float64{"tiny": 0.5, "lean": 1, "large": 4, "huge": 11, "vast": 100} {
		w.Done(w.s.Tenancy.CreateFlavor(t.Context(), controltest.VMFlavor(name, gb)))
	}
	w.Done(w.upload("DB", "v1.0.0", tunable))
	w.id = w.create(model.ClusterCreateSpec{Name: "db", Type: "DB", ControlPlaneCount: &servers})
	return w
}

func (w *updateWorld) update(spec updateSpec) (*model.Task, error) {
	return w.s.Clusters.UpdateCluster(w.T.Context(), w.id, spec)
}

// checkSettled checks that the cluster is ready, and holds exactly the quota of its nodes.
func (w *updateWorld) checkSettled(flavor string, memoryGB float64) {
	w.T.Helper()
	cl := controltest.GetCluster(w.World, w.id)
	if cl.State != model.ClusterReady || cl.Update != nil {
		w.T.Errorf("got the state %s and the update %+v, want a ready cluster", cl.State, cl.Update)
	}
	for _, v := range controltest.ListNodes(w.World, w.id) {
		if v.Flavor != flavor {
			w.T.Errorf("%s: got the flavor %s, want %s", v.Name, v.Flavor, flavor)
		}
	}
	if !slices.Contains(cl.Reserved, controltest.Memory(memoryGB)[0]) {
		w.T.Errorf("got the quota %v, want %v GB", cl.Reserved, memoryGB)
	}
	w.Audit()
}

func (w *updateWorld) hasDisksOf(sizeGB int) bool {
	return controltest.GetCluster(w.World, w.id).DataDiskGB == sizeGB &&
		!slices.ContainsFunc(controltest.ListNodes(w.World, w.id), func(v *model.VM) bool {
			return v.AttachedDisks[1].CapacityGB != sizeGB
		})
}

func checkFailure(t *testing.T, task *model.Task, wants ...string) {
	t.Helper()
	var got string
	for _, s := range task.Steps {
		for _, e := range s.Errors {
			got += e.Message + "; " + e.Action
		}
	}
	for _, want := range wants {
		if task.State != model.TaskError || !strings.Contains(got, want) {
			t.Errorf("got %s with %q, want a failure with %q", task.State, got, want)
		}
	}
}

func TestUpdateChangesEverythingAtOnce(t *testing.T) {
	w := newUpdateWorld(t, 3)
	disks := w.diskIDs()
	w.Done(w.update(updateSpec{VMFlavor: "large", DataDiskGB: 6, Settings: byName{"cache": " 3000 ", "mode": "SAFE"}}))
	w.checkSettled("large", 12)
	w.checkShape(w.id, "server:3; cache:3000 mode:safe pageSize:8")
	if !w.hasDisksOf(6) || !slices.Equal(w.diskIDs(), disks) {
		t.Errorf("got the disks %q, want %q with 6 GB", w.diskIDs(), disks)
	}
	w.Done(w.update(updateSpec{Flavors: byName{"server": "lean"}, Settings: byName{"cache": "", "pageSize": "8"}}))
	w.checkSettled("lean", 3)
	w.checkShape(w.id, "server:3; cache:100 mode:safe pageSize:8")
}

func TestKubernetesChangesItsFlavors(t *testing.T) {
	w := newUpdateWorld(t, 1)
	w.id = w.create(controltest.ClusterSpec("demo", 1))
	w.Done(w.update(updateSpec{VMFlavor: "large"}))
	w.checkSettled("large", 8)
	checkFailure(t, w.Finished(w.update(updateSpec{VMFlavor: "tiny"})), "out of order", "previous settings and flavors again")
	w.checkSettled("large", 8)
}

func TestKubernetesChangesItsSettingsAndPools(t *testing.T) {
	w := newUpdateWorld(t, 1)
	w.id = w.create(controltest.ClusterSpec("demo", 1))
	inPool := func(p model.PoolUpdateSpec) updateSpec {
		return updateSpec{Pools: map[string]model.PoolUpdateSpec{"Workers": p}}
	}
	describe := func() string {
		cl := controltest.GetCluster(w.World, w.id)
		return fmt.Sprint(cl.State, cl.Settings, cl.Pools[0].Labels, cl.Pools[0].Taints, cl.Pools[0].Settings)
	}
	w.Done(w.update(updateSpec{Settings: byName{"max-pods": " 200", "endpoint": "k8s.example.com"}}))
	w.Done(w.update(inPool(model.PoolUpdateSpec{Labels: byName{"a": "1"}, Taints: []model.Taint{{Key: "b", Effect: "NoSchedule"}}, Settings: byName{"MaxPods": "50"}})))
	const want = "READYmap[endpoint:k8s.example.com maxPods:200] map[a:1] [b:NoSchedule] map[maxPods:50]"
	if got := controltest.GetCluster(w.World, w.id).Endpoint; got != "https://k8s.example.com:6443" {
		t.Errorf("got the endpoint %s, want that of the setting", got)
	}

	for refusal, spec := range map[string]updateSpec{
		"cni is fixed":                      {Settings: byName{"cni": "none"}},
		"more than half of its memory":      inPool(model.PoolUpdateSpec{Settings: byName{"kubeReserved": "memory=2Gi"}}),
		"pool workers: settings.maxPods":    inPool(model.PoolUpdateSpec{Settings: byName{"maxPods": "5"}}),
		"set it for the whole cluster":      inPool(model.PoolUpdateSpec{Settings: byName{"featureGates": "A=true"}}),
		"control-plane is reserved":         inPool(model.PoolUpdateSpec{Labels: byName{"node-role.kubernetes.io/control-plane": ""}}),
		`cluster demo has no pool "others"`: {Pools: map[string]model.PoolUpdateSpec{"others": {}}},
	} {
		_, err := w.update(spec)
		checkRefusal(t, err, refusal)
	}
	failing := inPool(model.PoolUpdateSpec{Labels: byName{}, Settings: byName{"maxPods": "", "sysctls": "a.b=broken"}})
	checkFailure(t, w.Finished(w.update(failing)), "out of order", "previous settings")
	if got := describe(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	w.Done(w.update(updateSpec{Settings: byName{"maxPods": "", "endpoint": ""}}))
	w.Done(w.update(inPool(model.PoolUpdateSpec{Taints: []model.Taint{}, Settings: byName{"maxPods": ""}})))
	if got, want := describe(), "READYmap[] map[a:1] [] map[]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDefaultsNeverRefuseNewNodes(t *testing.T) {
	w := newUpdateWorld(t, 1)
	w.Done(w.upload("BIG", "v1.0.0", strings.NewReplacer("type: DB", "type: BIG", "default: 100", "default: 3000").Replace(tunable)))
	w.id = w.create(model.ClusterCreateSpec{Name: "big", Type: "BIG", ControlPlaneCount: new(1)})
	_, err := w.update(updateSpec{VMFlavor: "lean"})
	checkRefusal(t, err, "it has 1024 MB")
}

func TestRefusedUpdateChangesNothing(t *testing.T) {
	w := newUpdateWorld(t, 3)
	for want, spec := range map[string]updateSpec{
		"did you mean cache?":              {Settings: byName{"cahce": "1"}},
		"must be an integer":               {Settings: byName{"cache": "much"}},
		"pageSize is fixed":                {Settings: byName{"pageSize": "16"}},
		"it has 2048 MB":                   {Settings: byName{"cache": "3000"}},
		"of flavor lean: it has 1024 MB":   {Settings: byName{"cache": "2000"}, VMFlavor: "lean"},
		`no flavor "none"`:                 {VMFlavor: "none"},
		"choose among server":              {Flavors: byName{"worker": "large"}},
		"vm.memory":                        {VMFlavor: "huge", DataDiskGB: 5},
		"host":                             {VMFlavor: "vast"},
		"disks cannot shrink":              {DataDiskGB: 3},
		"dataDiskLimitGb must be at least": {DataDiskGB: 8, ClusterOptionChanges: model.ClusterOptionChanges{DataDiskLimitGB: new(6)}},
	} {
		_, err := w.update(spec)
		checkRefusal(t, err, want)
	}
	_, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, model.ClusterCreateSpec{Name: "new", Type: "DB", Settings: byName{"cache": "3000"}})
	checkRefusal(t, err, "it has 2048 MB")
	_, err = w.s.Clusters.CreateCluster(t.Context(), w.Project, model.ClusterCreateSpec{Name: "new", Type: "DB", Settings: byName{"cache": "3000"}})
	checkRefusal(t, err, "it has 2048 MB")
	w.checkSettled("cluster-master-vm", 6)
	w.checkShape(w.id, "server:3; cache:100 mode:fast pageSize:8")
	if got := controltest.Fetch(w.World, store.Disks, w.diskIDs()[0]).CapacityGB; got != 4 {
		t.Errorf("got a disk of %d GB, want 4", got)
	}
}

func TestFailedUpdateIsRolledBack(t *testing.T) {
	for _, servers := range []int{1, 3} {
		t.Run(fmt.Sprint(servers), func(t *testing.T) {
			w := newUpdateWorld(t, servers)
			disks := w.diskIDs()
			for _, spec := range []updateSpec{
				{Settings: byName{"mode": "broken"}},
				{VMFlavor: "tiny", Settings: byName{"cache": "10"}},
				{VMFlavor: "large", Settings: byName{"cache": "3000", "mode": "broken"}},
			} {
				checkFailure(t, w.Finished(w.update(spec)), "out of order", "previous settings and flavors again")
				w.checkSettled("cluster-master-vm", float64(2*servers))
				w.checkShape(w.id, fmt.Sprintf("server:%d; cache:100 mode:fast pageSize:8", servers))
			}
			if got := w.diskIDs(); !slices.Equal(got, disks) {
				t.Errorf("got the disks %q, want %q", got, disks)
			}
		})
	}
}

func TestStuckUpdateCanBeCanceled(t *testing.T) {
	w := newUpdateWorld(t, 3)
	task, err := w.update(updateSpec{VMFlavor: "lean", Settings: byName{"mode": "stuck"}})
	if err != nil {
		t.Fatal(err)
	}
	<-w.stuck
	w.Stop()
	w.s = w.Start()
	if got := controltest.GetCluster(w.World, w.id).Reserved; !slices.Contains(got, controltest.Memory(6)[0]) {
		t.Errorf("got the quota %v, want that of the larger flavor", got)
	}
	_, err = w.update(updateSpec{Settings: byName{"cache": "1"}})
	checkRefusal(t, err, "or cancel it with 'pleiad task cancel "+task.ID)
	w.Done(w.s.CancelTask(t.Context(), task.ID))
	w.checkSettled("cluster-master-vm", 6)
}

func TestDisksGrowUpToTheirLimit(t *testing.T) {
	w := newUpdateWorld(t, 1)
	w.observed.Store(&[]plan.Observed{{ID: "disks", Output: "/data 80"}, {ID: "duty", Output: "primary\n"}})
	w.Nodes.ReportAll()
	w.Done(w.update(updateSpec{ClusterOptionChanges: model.ClusterOptionChanges{DataDiskLimitGB: new(6)}}))
	for _, size := range []int{5, 6} {
		controltest.Await(w.World, store.Tasks, fmt.Sprint("disks of ", size, " GB"), func() bool {
			open, err := store.Tasks.Count(w.Store, store.Query{Index: "open", Value: w.id})
			return err == nil && open == 0 && w.hasDisksOf(size)
		})
		if got := controltest.ListNodes(w.World, w.id)[0].Duty; size == 5 && got != "primary" {
			t.Errorf("got the duty %q, want primary", got)
		}
		for range 3 { // in steps, so that the node never counts as silent
			w.Clock.Advance(21 * time.Second)
			w.Nodes.ReportAll()
		}
		w.Done(w.s.Clusters.TriggerMaintenance(t.Context(), w.id))
	}
	w.Audit()
}

func TestHostRefusesToGrowADisk(t *testing.T) {
	w := newUpdateWorld(t, 1)
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "GrowDisk" {
			return model.Errorf(model.CodeHypervisorError, "the volume is in use")
		}
		return nil
	})
	checkFailure(t, w.Finished(w.update(updateSpec{DataDiskGB: 8})), "still has 4 GB", "the volume is in use")
	if !w.hasDisksOf(4) {
		t.Errorf("got dataDiskGb %d, want 4", controltest.GetCluster(w.World, w.id).DataDiskGB)
	}
	w.Audit()
}

func TestActionsRunOneAtATime(t *testing.T) {
	w := newUpdateWorld(t, 1)
	run := func(name, node string) (*model.Task, error) {
		return w.s.Actions.RunAction(t.Context(), w.id, model.ClusterActionSpec{Name: name, Node: node})
	}
	for want, args := range map[string][2]string{"vacuum": {"vacum", ""}, "needs a node": {"hang", ""}, `no node "other"`: {"vacuum", "other"}} {
		_, err := run(args[0], args[1])
		checkRefusal(t, err, want)
	}
	checkFailure(t, w.Finished(run("fail", "")), "db-server-0: Run fail: out of order")
	hanging, err := run("hang", "db-server-0")
	if err != nil {
		t.Fatal(err)
	}
	<-w.stuck
	_, err = run("vacuum", "")
	checkRefusal(t, err, hanging.ID)
	_, err = w.resize(w.id, "server", 3)
	checkRefusal(t, err, hanging.ID)
	w.Done(w.update(updateSpec{DataDiskGB: 5}))
	w.Done(w.s.CancelTask(t.Context(), hanging.ID))
	w.Done(run("vacuum", ""))

	hanging, err = run("hang", "db-server-0")
	w.Done(w.s.Clusters.DeleteCluster(t.Context(), w.id))
	checkFailure(t, w.Finished(hanging, err), "being deleted")
}

func TestLoginsReachTheNodes(t *testing.T) {
	w := newUpdateWorld(t, 1)
	login, task, err := w.s.Logins.CreateLogin(t.Context(), w.id, model.ClusterLoginSpec{Name: "My-Shop", Role: "Reader"})
	task = w.Finished(task, err)
	if got, want := w.users.Load(), login.User+" reader "+login.Password; got != want || !strings.HasPrefix(login.User, "app_my_shop_") {
		t.Errorf("got the users %q, want %q", got, want)
	}
	if shown := fmt.Sprint(controltest.GetCluster(w.World, w.id), task); strings.Contains(shown, login.Password) {
		t.Errorf("got the password in %s", shown)
	}
	for want, spec := range map[string]model.ClusterLoginSpec{
		"already has a login": {Name: "my-shop"}, "writer": {Name: "admin", Role: "root"}, "name": {Name: "x'; DROP"},
	} {
		_, _, err := w.s.Logins.CreateLogin(t.Context(), w.id, spec)
		checkRefusal(t, err, want)
	}
	_, err = w.changeVersion(w.id, w.Done(w.upload("DB", "v1.1.0", tunable, ", {name: reader}", "")))
	checkRefusal(t, err, "login delete db My-Shop")
	w.Done(w.s.Logins.DeleteLogin(t.Context(), w.id, "my-shop"))
	if got := w.users.Load(); got != "" {
		t.Errorf("got the users %q, want none", got)
	}
	_, err = w.s.Logins.DeleteLogin(t.Context(), w.id, "my-shop")
	checkRefusal(t, err, "has no login")
}
