package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/model"
)

type fakeClusters struct {
	api.Clusters
	ids      *idSequence
	requests *recorder
	clusters *memSource[model.Cluster]
	tasks    *memSource[model.Task]
	kinds    *fakeKinds
}

func (f *fakeClusters) EnableClusterType(context.Context, model.ClusterConfigurationSpec) (*model.Task, error) {
	return doneTask("CONFIGURE_CLUSTER", "deployment", f.ids.next()), nil
}

// CreateCluster starts a task. It fails if the cluster is named "fail".
func (f *fakeClusters) CreateCluster(_ context.Context, _ string, spec model.ClusterCreateSpec) (*model.Task, error) {
	f.requests.record(spec)
	if _, err := f.clusters.Get(context.Background(), newClusterID(spec.Name)); err != nil {
		c := model.Cluster{Meta: meta(newClusterID(spec.Name), spec.Name), Type: model.ClusterType(spec.Type), State: model.ClusterReady, ProjectID: projectID}
		for role, count := range spec.RoleCounts {
			c.Pools = append(c.Pools, model.Pool{Name: role, Role: role, NodeGroup: model.NodeGroup{Count: count}})
		}
		f.clusters.put(c)
	}
	events := createTask(spec.Name)
	if _, err := f.tasks.Get(context.Background(), events[0].ID); err != nil {
		f.tasks.put(events[len(events)-1])
	}
	return &events[0], nil
}

func (f *fakeClusters) UpdateCluster(ctx context.Context, id string, spec model.ClusterUpdateSpec) (*model.Task, error) {
	if id == batchID || len(spec.Pools) > 0 {
		return echoTask(spec)
	}
	c, err := f.clusters.Get(ctx, id)
	if err == nil {
		c.Egress, err = spec.Egress.Of(c.Egress)
	}
	return doneTask("UPDATE_CLUSTER", "cluster", id), err
}

func (f *fakeClusters) ResizeCluster(_ context.Context, id string, op model.ClusterResizeOperation) (*model.Task, error) {
	if n := cmp.Or(op.NewWorkerCount, op.NewCount); (n == nil || *n != 4) && (op.NewEtcdCount == nil || *op.NewEtcdCount != 3) {
		return nil, model.Errorf(model.CodeInvalidEntity, "the session asks for 4 workers")
	}
	return doneTask("RESIZE_CLUSTER", "cluster", id), nil
}

func (f *fakeClusters) ChangeClusterVersion(_ context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error) {
	if op.NewImageID != imageID {
		return nil, model.Errorf(model.CodeImageNotFound, "there is no image %s", op.NewImageID)
	}
	task := doneTask("CHANGE_CLUSTER_VERSION", "cluster", id)
	task.Steps = []model.Step{{Operation: "CHANGE_CLUSTER_VERSION_REPLACE_NODES", State: model.TaskCompleted, StartedTime: 1000, EndTime: 1200,
		Progress: "2 of 2 nodes are of image kubernetes-v1.37.1"}}
	return task, nil
}

func (f *fakeClusters) ResumeClusterWith(_ context.Context, id string, drain model.DrainOptions) (*model.Task, error) {
	if drain != (model.DrainOptions{}) {
		return echoTask(drain)
	}
	return doneTask("RESUME_CLUSTER", "cluster", id), nil
}

func (f *fakeClusters) TriggerMaintenance(context.Context, string) (*model.Task, error) {
	return doneTask("TRIGGER_CLUSTER_MAINTENANCE", "cluster", f.ids.next()), nil
}

func (f *fakeClusters) Delete(_ context.Context, id string, o model.ClusterDeleteOptions) (*model.Task, error) {
	if o.Volumes {
		f.requests.record("delete the volumes")
	}
	return doneTask("DELETE_CLUSTER", "cluster", id), nil
}

// noDefaultProtection leaves the rest of its service to the tests in test/files.
type noDefaultProtection struct{ api.Protection }

func (noDefaultProtection) ForNew(_ context.Context, _ string, requested bool) (bool, error) {
	return requested, nil
}

func (f *fakeClusters) IssueCredential(_ context.Context, _ string, u model.ClusterUser) (model.ClusterCredential, error) {
	f.kinds.mu.Lock()
	defer f.kinds.mu.Unlock()
	if f.kinds.credential != nil {
		return *f.kinds.credential, nil
	}
	c := model.ClusterCredential{Subject: u.Subject, Endpoint: "https://100.64.10.20:6443", CA: "ca", ExpiresTime: time.Now().Add(time.Hour).UnixMilli()}
	if u.BreakGlass != nil {
		c.Certificate, c.Key = "crt", "key"
	} else {
		c.Token = "token-" + rand.Text()
	}
	return c, nil
}

type fakeVMs struct {
	api.VMs
	ids      *idSequence
	requests *recorder
}

func (f *fakeVMs) CreateVM(_ context.Context, _ string, spec model.VMCreateSpec) (*model.Task, error) {
	f.requests.record(spec)
	return doneTask("CREATE_VM", "vm", f.ids.next()), nil
}

func (f *fakeVMs) StartVM(_ context.Context, id string) (*model.Task, error) {
	return doneTask("START_VM", "vm", id), nil
}

func (f *fakeVMs) StopVM(_ context.Context, id string) (*model.Task, error) {
	return doneTask("STOP_VM", "vm", id), nil
}

func (f *fakeVMs) RestartVM(_ context.Context, id string) (*model.Task, error) {
	return doneTask("RESTART_VM", "vm", id), nil
}

func (f *fakeVMs) SuspendVM(_ context.Context, id string) (*model.Task, error) {
	return doneTask("SUSPEND_VM", "vm", id), nil
}

func (f *fakeVMs) ResumeVM(_ context.Context, id string) (*model.Task, error) {
	return doneTask("RESUME_VM", "vm", id), nil
}

func (f *fakeVMs) ResizeVM(_ context.Context, id string, op model.VMResizeOperation) (*model.Task, error) {
	return doneTask("RESIZE_VM "+op.Flavor, "vm", f.ids.next()), nil
}

func (f *fakeVMs) DeleteVM(_ context.Context, id string) (*model.Task, error) {
	task := doneTask("DELETE_VM", "vm", id)
	task.State = model.TaskError
	task.Steps = []model.Step{{Operation: "DELETE_VM", State: model.TaskError, Errors: []model.Error{
		*model.Errorf(model.CodeInvalidVMState, "VM demo-worker-0 is STARTED").WithAction("stop it first")}}}
	return task, nil
}

func (f *fakeVMs) AttachDisk(_ context.Context, id string, op model.VMDiskOperation) (*model.Task, error) {
	f.requests.record(op)
	return doneTask("ATTACH_DISK", "vm", id), nil
}

func (f *fakeVMs) DetachDisk(_ context.Context, id string, op model.VMDiskOperation) (*model.Task, error) {
	f.requests.record(op)
	return doneTask("DETACH_DISK", "vm", id), nil
}

func (f *fakeVMs) SetMetadata(_ context.Context, id string, spec model.VMMetadata) (*model.Task, error) {
	f.requests.record(spec)
	return doneTask("SET_METADATA", "vm", id), nil
}

func (f *fakeVMs) AddTag(_ context.Context, id string, tag model.Tag) (*model.Task, error) {
	f.requests.record(tag)
	return doneTask("ADD_TAG", "vm", id), nil
}

func (f *fakeVMs) ImageOfVM(_ context.Context, _ string, spec model.ImageCreateSpec) (*model.Task, error) {
	f.requests.record(spec)
	return doneTask("CREATE_VM_IMAGE", "image", imageID), nil
}

func (f *fakeVMs) VMNetworks(_ context.Context, id string) (*model.Task, error) {
	task := doneTask("GET_NETWORKS", "vm", id)
	task.ResourceProperties = model.VMNetworks{NetworkConnections: []model.NetworkConnection{{
		Network: subnetID, MACAddress: "00:16:3e:00:00:02", IPAddress: "100.64.10.21", Netmask: "255.255.255.0", IsConnected: "True"}}}
	return task, nil
}

type fakeDisks struct {
	ids      *idSequence
	requests *recorder
}

func (f *fakeDisks) CreateDisk(_ context.Context, _ string, spec model.DiskCreateSpec) (*model.Task, error) {
	f.requests.record(spec)
	return doneTask("CREATE_DISK", "persistent-disk", f.ids.next()), nil
}

func (f *fakeDisks) ResizeDisk(_ context.Context, id string, op model.DiskResizeOperation) (*model.Task, error) {
	f.requests.record(op)
	return doneTask("RESIZE_DISK", "persistent-disk", id), nil
}

func (f *fakeDisks) CopyDisk(_ context.Context, id string, spec model.DiskCopySpec) (*model.Task, error) {
	f.requests.record(spec)
	return doneTask("CREATE_DISK", "persistent-disk", id), nil
}

func (f *fakeDisks) AssignDisk(_ context.Context, id string, op model.DiskAssignOperation) (*model.Task, error) {
	f.requests.record(op)
	return doneTask("ASSIGN_DISK", "persistent-disk", id), nil
}

func (f *fakeDisks) DeleteDisk(_ context.Context, id string) (*model.Task, error) {
	return doneTask("DELETE_DISK", "persistent-disk", id), nil
}

type fakeTasks struct{}

func (f *fakeTasks) CancelTask(context.Context, string) (*model.Task, error) {
	return doneTask(model.OpCancel, "cluster", clusterID), nil
}

// WatchTask reports each event of a cluster's creation.
func (f *fakeTasks) WatchTask(_ context.Context, id string, changed func(model.Task) error) error {
	name, err := hex.DecodeString(strings.TrimLeft(id[24:], "0"))
	if err != nil {
		return err
	}
	for _, t := range createTask(string(name)) {
		if err := changed(t); err != nil {
			return err
		}
	}
	return nil
}

// newClusterID returns an id that contains the first letters of the cluster's name.
func newClusterID(name string) string {
	return fmt.Sprintf("00000000-0000-4000-8001-%012x", name[:min(5, len(name))])
}

// createTask returns the states of the task that creates a cluster.
func createTask(name string) []model.Task {
	task := func(state model.TaskState, end int64, steps ...model.Step) model.Task {
		return model.Task{
			ID: fmt.Sprintf("00000000-0000-4000-8002-%012x", name[:min(5, len(name))]), Operation: "CREATE_CLUSTER", State: state,
			Entity: model.Entity{ID: newClusterID(name), Kind: "cluster"}, QueuedTime: 1000, StartedTime: 1000, EndTime: end, Steps: steps,
		}
	}
	reserve := model.Step{Sequence: 0, Operation: "RESERVE_RESOURCE", State: model.TaskCompleted, StartedTime: 1000, EndTime: 1040}
	workers := model.Step{Sequence: 1, Operation: "CREATE_KUBERNETES_CLUSTER_SETUP_WORKERS", State: model.TaskStarted, StartedTime: 1040, Progress: "1 of 2 nodes joined"}
	queued := workers
	queued.State, queued.Progress, queued.StartedTime = model.TaskQueued, "", 0
	ended := workers
	ended.State, ended.EndTime = model.TaskCompleted, 12240
	if name == "fail" {
		ended.State = model.TaskError
		ended.Errors = []model.Error{*model.Errorf(model.CodeNodeStepFailed, "node fail-worker-0: start kubelet: exit status 1").
			With("node", "fail-worker-0").With("log", "kubelet: failed to run\n\x1b[2Jkubelet: no space left on device\n").
			WithAction("free space on the host, then create the cluster again")}
		return []model.Task{task(model.TaskQueued, 0, reserve, queued), task(model.TaskStarted, 0, reserve, workers), task(model.TaskError, 12240, reserve, ended)}
	}
	return []model.Task{task(model.TaskQueued, 0, reserve, queued), task(model.TaskStarted, 0, reserve, workers), task(model.TaskCompleted, 12240, reserve, ended)}
}
