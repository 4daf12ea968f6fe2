package control_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// cache is the kind.yaml of a type with a single role.
const cache = `type: CACHE
endpoint: {scheme: tcp, port: 6379}
roles: [{name: server, group: controlPlane, ready: cache ping, ports: ["6379"], disk: {path: /data, sizeGb: 2}}]
access: {env: {CACHE_URL: "{{.Cluster.URL}}"}}
`

// kindWorld has the type QUEUE, which its first image has enabled.
type kindWorld struct {
	*backupWorld
	queue string
}

func newKindWorld(t *testing.T) *kindWorld {
	t.Helper()
	w := &kindWorld{backupWorld: newBackupWorld(t, 64)}
	w.queue = w.Done(w.upload("QUEUE", "v1.0.0", controltest.Queue))
	return w
}

func (w *kindWorld) upload(clusterType, version, kindYAML string, replacements ...string) (*model.Task, error) {
	file := controltest.KindImage(w.T, clusterType, version, kindYAML, replacements...)
	return w.s.Images.CreateImage(w.T.Context(), strings.ToLower(clusterType)+"-"+version, "EAGER", file)
}

func (w *kindWorld) resize(id, role string, count int) (*model.Task, error) {
	return w.s.Clusters.ResizeCluster(w.T.Context(), id, model.ClusterResizeOperation{Role: role, NewCount: &count})
}

func (w *kindWorld) changeVersion(id, imageID string) (*model.Task, error) {
	return w.s.Clusters.ChangeClusterVersion(w.T.Context(), id, model.ClusterChangeVersionOperation{NewImageID: imageID})
}

// checkShape compares a cluster's settings, and the numbers of its VMs by role.
func (w *kindWorld) checkShape(id, want string) {
	w.T.Helper()
	roles := map[string]int{}
	for _, v := range controltest.ListNodes(w.World, id) {
		if !v.Deleting {
			roles[v.Role]++
		}
	}
	if got := shape(roles, controltest.GetCluster(w.World, id).Settings); got != want {
		w.T.Errorf("got %s, want %s", got, want)
	}
}

func shape(roles map[string]int, settings map[string]string) string {
	return strings.NewReplacer("map[", "", "]", "").Replace(fmt.Sprintf("%v; %v", roles, settings))
}

// smallQueue returns the spec of a cluster with one broker, its service, and the given other nodes.
func smallQueue(name string, others map[string]int) model.ClusterCreateSpec {
	counts := map[string]int{"broker": 1, "consumer": 0, "console": 0}
	maps.Copy(counts, others)
	return model.ClusterCreateSpec{Name: name, Type: "queue", RoleCounts: counts}
}

func checkRefusal(t *testing.T, err error, want string) {
	t.Helper()
	if e, ok := errors.AsType[*model.Error](err); !ok || !strings.Contains(e.Message+"; "+e.Action, want) {
		t.Errorf("got %v, want a refusal with %q", err, want)
	}
}

func TestUnusableKindsAreRefused(t *testing.T) {
	w := newKindWorld(t)
	before := w.Dump()
	for want, c := range map[string]struct{ clusterType, old, new string }{
		"kind.yaml:2":                         {"QUEUE", "endpoint:", "endpiont:"},
		`has the type QUEUE, but the image`:   {"CACHE", "", ""},
		"limit is 131072":                     {"QUEUE", "access:", "#" + strings.Repeat("-", model.MaxDefinitionSize) + "\naccess:"},
		"KUBERNETES is part of the server":    {"KUBERNETES", "type: QUEUE", "type: KUBERNETES"},
		"an image of type PLAIN cannot carry": {archive.Plain, "type: QUEUE", "type: PLAIN"},
	} {
		_, err := w.upload(c.clusterType, "v2.0.0", controltest.Queue, c.old, c.new)
		checkRefusal(t, err, want)
	}
	controltest.Same(t, before, w.Dump())
	left, err := w.Files.Prune(func(id string) bool { return id == w.Image || id == w.queue })
	if err != nil || len(left) > 0 {
		t.Errorf("got files %v, %v; want none of refused images", left, err)
	}
}

// Tenants create images only from their VMs. Not even a host that exports an archive gives them a kind.
func TestImageOfVMCarriesNoKind(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	w.SetUp(w.Start(), controltest.Memory(1), "h1")
	w.Stop()
	s, file := w.Step(), controltest.KindImage(t, "QUEUE", "v1.0.0", controltest.Queue)
	err := s.Images.Files.Create(t.Context(), s.Writer(), "exported", w.Project, "mine", "ON_DEMAND", func(save func(io.Reader) error) error { return save(file) })
	if err != nil {
		t.Fatal(err)
	}
	if img := controltest.Fetch(w, store.Images, "exported"); img.Node != nil {
		t.Errorf("got node image %+v, want a plain one", img.Node)
	}
	_, err = s.Clusters.PreviewCluster(t.Context(), w.Project, model.ClusterCreateSpec{Name: "a", Type: "QUEUE", ImageID: "exported"})
	checkRefusal(t, err, "type must be one of KUBERNETES (was")
}

func TestAdmissionFollowsTheKind(t *testing.T) {
	type spec = model.ClusterCreateSpec
	type counts = map[string]int
	type texts = map[string]string
	w := newKindWorld(t)
	w.Done(w.upload("CACHE", "v1.0.0", cache))
	three := texts{"zookeeper_ip1": "100.64.0.7", "zookeeper_ip2": "100.64.0.8", "zookeeper_ip3": "100.64.0.9"}
	for want, s := range map[string]spec{
		"broker:3 console:1 consumer:2 zookeeper:1; mode:fast size:10": {Type: "QUEUE"},
		"broker:1 zookeeper:3; mode:safe size:10": {Type: "QUEUE", Settings: texts{"mode": "safe"}, ExtendedProperties: three,
			ControlPlaneCount: new(1), WorkerCount: new(0), RoleCounts: counts{"consumer": 0, "console": 0}},
		"server:1; ":                 {Type: "CACHE", WorkerCount: new(0), DataDiskGB: 5},
		"etcd:3 master:2 worker:1; ": {Type: "KUBERNETES", RoleCounts: counts{"master": 2, "etcd": 3}},
		"master:1 worker:1; ":        {Type: "KUBERNETES", ExtendedProperties: texts{"etcd_ip1": "100.64.0.7"}},
	} {
		s.Name = "demo"
		p, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, s)
		roles := counts{}
		for _, n := range p.Nodes {
			roles[n.Role]++
		}
		if got := shape(roles, p.Cluster.Settings); err != nil || got != want || p.Cluster.Converged || p.Cluster.DataDiskGB != s.DataDiskGB {
			t.Errorf("got %s, %v in %+v; want %s, not converged", got, err, p.Cluster, want)
		}
	}
	for want, s := range map[string]spec{
		"one of CACHE KUBERNETES QUEUE":                         {Type: "STACK"},
		`no role "agent"; choose among broker, zookeeper`:       {Type: "QUEUE", RoleCounts: counts{"agent": 1}},
		"roleCounts.consumer is 1, but workerCount asks for 2":  {Type: "QUEUE", RoleCounts: counts{"consumer": 1}, WorkerCount: new(2)},
		"roleCounts.broker is 1, but controlPlaneCount":         {Type: "QUEUE", RoleCounts: counts{"broker": 1}, ControlPlaneCount: new(3)},
		"but extendedProperties.zookeeper_ipN asks for 3":       {Type: "QUEUE", RoleCounts: counts{"zookeeper": 1}, ExtendedProperties: three},
		"roleCounts.broker must be 1 or more":                   {Type: "QUEUE", RoleCounts: counts{"broker": 0}},
		"roleCounts.console must be 0 to 1000":                  {Type: "QUEUE", RoleCounts: counts{"console": -1}},
		"nodes of the role zookeeper (was 0)":                   {Type: "QUEUE", RoleCounts: counts{"zookeeper": 0}},
		"nodes of the role console (was 3)":                     {Type: "QUEUE", RoleCounts: counts{"console": 3}},
		"QUEUE have no etcd":                                    {Type: "QUEUE", EtcdCount: 3},
		"converged: clusters of type QUEUE":                     {Type: "QUEUE", Converged: new(true)},
		"slow":                                                  {Type: "QUEUE", Settings: texts{"mode": "slow"}},
		"dataDiskGb: clusters of type QUEUE have no data disks": {Type: "QUEUE", DataDiskGB: 5},
		"workerCount: clusters of type CACHE have no workers":   {Type: "CACHE", WorkerCount: new(1)},
		"settings: clusters of type CACHE have none":            {Type: "CACHE", Settings: texts{"mode": "safe"}},
		`clusters of type KUBERNETES have no setting "mode"`:    {Type: "KUBERNETES", Settings: texts{"mode": "safe"}},
		"roleCounts.etcd is 1, but etcdCount asks for 3":        {Type: "KUBERNETES", RoleCounts: counts{"etcd": 1}, EtcdCount: 3},
	} {
		s.Name = "demo"
		_, err := w.s.Clusters.CreateCluster(t.Context(), w.Project, s)
		checkRefusal(t, err, want)
	}
}

func TestEveryRoleIsResized(t *testing.T) {
	w, ctx := newKindWorld(t), t.Context()
	id := w.create(smallQueue("demo", nil))
	w.Done(w.resize(id, "console", 1))
	w.Done(w.s.Clusters.ResizeCluster(ctx, id, model.ClusterResizeOperation{NewWorkerCount: new(2)})) // not counting the console
	w.Done(w.resize(id, "broker", 3))
	if got, want := w.Finished(w.resize(id, "zookeeper", 3)).Steps[0].Options[model.OptionChange], "zookeeper from 1 to 3 nodes"; got != want {
		t.Errorf("got change %q, want %q", got, want)
	}
	w.checkShape(id, "broker:3 console:1 consumer:2 zookeeper:3; mode:fast size:10")
	w.Done(w.resize(id, "consumer", 1))
	w.Done(w.resize(id, "console", 0))
	w.checkShape(id, "broker:3 consumer:1 zookeeper:3; mode:fast size:10")

	for want, op := range map[string]model.ClusterResizeOperation{
		`no role "agent"`:                     {Role: "agent", NewCount: new(1)},
		"role and newCount require each":      {Role: "console"},
		"newWorkerCount and newCount cannot":  {Role: "console", NewCount: new(1), NewWorkerCount: new(1)},
		"newCount must be 1 to 9":             {Role: "zookeeper", NewCount: new(0)},
		"nodes of the role console (was 3)":   {Role: "console", NewCount: new(3)},
		"newEtcdCount: cluster demo has no e": {NewEtcdCount: new(1)},
	} {
		_, err := w.s.Clusters.ResizeCluster(ctx, id, op)
		checkRefusal(t, err, want)
	}
	_, err := w.s.Pools.DeletePool(ctx, id, "console", false)
	checkRefusal(t, err, "nodes of role console and cannot be deleted")
	w.Audit()
}

func TestClusterKeepsTheKindOfItsImage(t *testing.T) {
	w, ctx := newKindWorld(t), t.Context()
	id := w.create(smallQueue("demo", map[string]int{"consumer": 1}))
	newer := w.Done(w.upload("QUEUE", "v1.1.0", controltest.Queue, "name: size", "name: depth", "name: console", "name: gateway", "QUEUE_URL", "QUEUE_ADDRESS"))
	renamed := w.Done(w.upload("QUEUE", "v1.2.0", controltest.Queue, "name: consumer", "name: reader"))
	checkVariable := func(want string) {
		t.Helper()
		c, err := w.s.Clusters.IssueCredential(ctx, id, model.ClusterUser{Caller: model.Caller{Subject: "ada"}, Role: model.RoleOwner})
		if err != nil || !strings.Contains(fmt.Sprint(c.Environment), want+" "+c.Endpoint) {
			t.Errorf("got environment %v, %v; want the endpoint in %s", c.Environment, err, want)
		}
	}

	_, err := w.s.Images.DeleteImage(ctx, w.queue)
	checkRefusal(t, err, "pleiad cluster change-version")
	w.Done(w.s.Clusters.EnableClusterType(ctx, model.ClusterConfigurationSpec{Type: "QUEUE", ImageID: newer}))
	checkVariable("QUEUE_URL")
	w.Done(w.resize(id, "console", 1))

	w.Done(w.s.Clusters.DisableClusterType(ctx, model.ClusterConfigurationSpec{Type: "QUEUE"}))
	_, err = w.s.Clusters.CreateCluster(ctx, w.Project, smallQueue("other", nil))
	_ = controltest.Refused(t, err, model.CodeClusterTypeNotConfigured)
	checkVariable("QUEUE_URL")
	lost := controltest.LoseNode(w.World, w.s, id, "demo-consumer-0")
	controltest.Await(w.World, store.VMs, "the lost node to be replaced", func() bool {
		_, err := store.VMs.Get(w.Store, lost)
		return err != nil
	})
	w.checkShape(id, "broker:1 console:1 consumer:1 zookeeper:1; mode:fast size:10")

	_, err = w.changeVersion(id, newer)
	checkRefusal(t, err, "no place for node demo-console-0")
	_, err = w.changeVersion(id, renamed)
	checkRefusal(t, err, "whose role is consumer")
	w.Done(w.resize(id, "console", 0))
	w.Done(w.changeVersion(id, newer))
	w.Done(w.s.Images.DeleteImage(ctx, w.queue))
	checkVariable("QUEUE_ADDRESS")
	w.Done(w.resize(id, "gateway", 1))
	w.checkShape(id, "broker:1 consumer:1 gateway:1 zookeeper:1; depth:10 mode:fast")
	w.Done(w.s.Clusters.DeleteCluster(ctx, id))
	w.Audit()
}

// A later release may refuse a definition that an earlier one has stored.
func TestClusterLeavesAKindThatDoesNotLoad(t *testing.T) {
	w, ctx := newKindWorld(t), t.Context()
	moved, deleted := w.create(smallQueue("moved", nil)), w.create(smallQueue("deleted", nil))
	newer := w.Done(w.upload("QUEUE", "v1.1.0", controltest.Queue))
	w.Update(func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, w.queue)
		if err != nil {
			return err
		}
		img.Node.Definition["kind.yaml"] += "obsolete: true\n"
		return store.Images.Put(tx, img)
	})
	controltest.TouchCluster(w.World, moved)
	controltest.Await(w.World, store.Clusters, "the cause in a condition", func() bool {
		return strings.Contains(model.ConditionOf(controltest.GetCluster(w.World, moved).Conditions, "Reconciled").Message, "obsolete")
	})
	_, err := w.resize(moved, "console", 1)
	checkRefusal(t, err, "move cluster moved to another image")
	_, err = w.backUp(moved)
	checkRefusal(t, err, "obsolete")

	w.Done(w.changeVersion(moved, newer))
	w.Done(w.s.Clusters.DeleteCluster(ctx, deleted))
	w.Done(w.s.Images.DeleteImage(ctx, w.queue))
	w.Audit()
}

func TestWarmClusterOfAKindMustBeEqual(t *testing.T) {
	k := newKindWorld(t)
	w := &warmWorld{World: k.World, s: k.s}
	w.Image = k.Done(k.upload("CACHE", "v1.0.0", cache+"settings: [{name: mode, type: string, description: Eviction., default: lru}]\n"))
	template := model.ClusterCreateSpec{Name: "caches", Type: "CACHE", Settings: map[string]string{"mode": "lru"}}
	w.pool = w.Done(w.s.WarmPools.CreateWarmPool(t.Context(), model.WarmPoolCreateSpec{ClusterCreateSpec: template, Size: 1}))
	w.awaitFilled(1)
	w.create(model.ClusterCreateSpec{Name: "setting", Type: "CACHE", Settings: map[string]string{"mode": "lfu"}}, false)
	w.create(model.ClusterCreateSpec{Name: "disk", Type: "CACHE", DataDiskGB: 3}, false)
	w.create(model.ClusterCreateSpec{Name: "count", Type: "CACHE", RoleCounts: map[string]int{"server": 3}}, false)
	cl := w.create(model.ClusterCreateSpec{Name: "equal", Type: "CACHE"}, true)

	_, err := w.s.Pools.CreatePool(t.Context(), cl.ID, model.PoolCreateSpec{Name: "more"})
	checkRefusal(t, err, "have no workers")
	_, err = k.backUp(cl.ID)
	checkRefusal(t, err, "clusters of type CACHE have no backups")
}

func TestKindIsRestoredInPlaceAndCopied(t *testing.T) {
	w := newKindWorld(t)
	spec := smallQueue("demo", map[string]int{"broker": 3, "consumer": 1, "console": 2})
	spec.Settings = map[string]string{"mode": "safe", "size": "7"}
	id := w.create(spec)
	w.Stop() // a running controller would take the jump of the clock for the nodes' silence
	w.Clock.Advance(model.BackupSchedule{}.Interval())
	w.s = w.Start()
	controltest.Await(w.World, store.ClusterBackups, "a scheduled backup", func() bool { return len(w.completed()) > 0 })
	backup := w.completed()[0]
	nodeIDs := func() (ids []string) {
		for _, v := range controltest.ListNodes(w.World, id) {
			ids = append(ids, v.ID)
		}
		return ids
	}
	before := nodeIDs()

	w.Stop() // so that no node has been told yet
	task, err := w.restore(id, backup)
	for _, node := range before {
		_ = controltest.Refused(t, w.s.Backups.DownloadBackup(t.Context(), node, backup, io.Discard), model.CodeAccessForbidden)
	}
	w.s = w.Start()
	w.Done(task, err)
	w.checkRestored(backup)
	if got := nodeIDs(); fmt.Sprint(got) != fmt.Sprint(before) || controltest.GetCluster(w.World, id).Restore != nil {
		t.Errorf("got nodes %v after the restore, want %v and no running restore", got, before)
	}

	w.Done(w.s.Clusters.DeleteCluster(t.Context(), id))
	same := w.create(model.ClusterCreateSpec{Name: "same", Type: "QUEUE", BackupID: backup})
	w.checkRestored(backup)
	w.checkShape(same, "broker:3 console:2 consumer:1 zookeeper:1; mode:safe size:7")
	other := w.create(model.ClusterCreateSpec{Name: "other", Type: "QUEUE", BackupID: backup,
		RoleCounts: map[string]int{"broker": 1, "consumer": 0}, Settings: map[string]string{"size": "8"}})
	w.checkShape(other, "broker:1 console:2 zookeeper:1; mode:safe size:8")
	w.Audit()
}
