package clusters_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// An upgrade needs no spare quota, and the old image can be deleted afterwards.
func TestChangeVersion(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1", "h2") // exactly what the cluster needs
	ctx := context.Background()
	newer := w.NewImage(s, "newer", controltest.NewerVersion)
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithMasters("demo", 3, 2)))
	reserved := controltest.Parse(w, controltest.GetCluster(w, id).Reserved)
	task := w.Finished(s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(newer)))
	if task.State != model.TaskCompleted || task.Operation != "CHANGE_CLUSTER_VERSION" ||
		!strings.HasPrefix(task.Steps[0].Progress, "5 of 5 nodes have image newer") {
		t.Errorf("got task\n%s\nwant CHANGE_CLUSTER_VERSION completed for 5 of 5 nodes", controltest.Describe(task))
	}
	cl := controltest.GetCluster(w, id)
	if cl.State != model.ClusterReady || cl.Version != controltest.NewerVersion || cl.ImageID != newer || cl.ExtendedProperties["cluster_version"] != controltest.NewerVersion ||
		!controltest.Equal(controltest.Parse(w, cl.Reserved), reserved) {
		t.Errorf("got cluster %+v, want READY at the new version with the same reservation", cl)
	}
	for _, v := range controltest.ListNodes(w, id) {
		if v.SourceImageID != newer {
			t.Errorf("%s: got image %s, want %s", v.Name, v.SourceImageID, newer)
		}
	}
	w.Done(s.Clusters.DisableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES"}))
	w.Done(s.Clusters.EnableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: newer}))
	w.Done(s.Images.DeleteImage(ctx, w.Image))
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.AuditHosts()
	controltest.Same(t, withoutImages(before), withoutImages(w.Dump()))
}

// An upgrade waits for capacity for one extra node, and its task reports the shortage.
func TestChangeVersionWaitsForCapacity(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	w.Host("h1", 3*controltest.GiB, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	ctx := context.Background()
	newer := w.NewImage(s, "newer", controltest.NewerVersion)
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	task, err := s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(newer))
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to report the shortage", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "0 of 2 nodes have image newer; demo-master-0 cannot be replaced: ")
	})
	// Other operations are rejected during the upgrade.
	_, err = s.Clusters.ResizeCluster(ctx, id, controltest.Workers(2))
	e := controltest.Refused(t, err, model.CodeStateError)
	if e.Data["state"] != string(model.ClusterResizing) {
		t.Errorf("got error data %v, want state RESIZING", e.Data)
	}
	// The upgrade can be canceled and started again.
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(w.Image)))
	if off := w.Finished(task, nil); off.State != model.TaskError || off.Steps[0].Errors[0].Code != model.CodeConcurrentTask {
		t.Errorf("got canceled task\n%s\nwant a ConcurrentTask error", controltest.Describe(off))
	}
	if names := controltest.ListNodeNames(w, id); controltest.GetCluster(w, id).State != model.ClusterReady ||
		!slices.Equal(names, []string{"demo-master-0", "demo-worker-0"}) {
		t.Errorf("after canceling: got %s with nodes %v, want READY with the original nodes", controltest.GetCluster(w, id).State, names)
	}
	if task, err = s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(newer)); err != nil {
		t.Fatal(err)
	}
	w.Host("h2", 64*controltest.GiB, nil)
	w.Done(s.Hosts.CreateHost(ctx, controltest.HostSpec("h2")))
	controltest.TouchCluster(w, id)
	w.Done(task, nil)
	if names := controltest.ListNodeNames(w, id); !slices.Equal(names, []string{"demo-master-1", "demo-worker-1"}) {
		t.Errorf("got nodes %v, want demo-master-1 and demo-worker-1", names)
	}
}

// An invalid upgrade target is rejected and changes nothing.
func TestChangeVersionRefused(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	ctx := context.Background()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	w.AuditHosts()
	before := w.Dump()
	for image, code := range map[string]model.Code{
		w.Image:                          model.CodeInvalidEntity,
		"nothing":                        model.CodeImageNotFound,
		w.NewImage(s, "far", "v9.10.0"):  model.CodeInvalidEntity,
		w.NewImage(s, "older", "v9.7.9"): model.CodeInvalidEntity,
	} {
		_, err := s.Clusters.ChangeClusterVersion(ctx, id, controltest.ToImage(image))
		controltest.Refused(t, err, code)
	}
	_, err := s.Clusters.ChangeClusterVersion(ctx, "nothing", controltest.ToImage(w.Image))
	controltest.Refused(t, err, model.CodeClusterNotFound)
	controltest.Same(t, withoutImages(before), withoutImages(w.Dump()))
}

// withoutImages removes the images from a dump, and the deployment, which refers to them.
func withoutImages(dump map[string]string) map[string]string {
	maps.DeleteFunc(dump, func(k, _ string) bool {
		return strings.HasPrefix(k, "images/") || strings.HasPrefix(k, "deployments/")
	})
	return dump
}
