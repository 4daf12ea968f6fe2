package controltest

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Fetch returns a stored object, which must exist.
func Fetch[T any](w *World, from *store.Collection[T], id string) *T {
	w.T.Helper()
	v, err := from.Get(w.Store, id)
	if err != nil {
		w.T.Fatal(err)
	}
	return v
}

// GetCluster is Fetch for a cluster.
func GetCluster(w *World, id string) *model.Cluster {
	w.T.Helper()
	return Fetch(w, store.Clusters, id)
}

// GetVM is Fetch for a VM.
func GetVM(w *World, id string) *model.VM {
	w.T.Helper()
	return Fetch(w, store.VMs, id)
}

// GetDisk is Fetch for a disk.
func GetDisk(w *World, id string) *model.Disk {
	w.T.Helper()
	return Fetch(w, store.Disks, id)
}

// ListNodes returns a cluster's VMs.
func ListNodes(w *World, clusterID string) []*model.VM {
	w.T.Helper()
	vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: clusterID})
	if err != nil {
		w.T.Fatal(err)
	}
	return vms
}

// ListNodeNames returns the sorted names of a cluster's VMs.
func ListNodeNames(w *World, clusterID string) []string {
	w.T.Helper()
	var names []string
	for _, v := range ListNodes(w, clusterID) {
		names = append(names, v.Name)
	}
	return Sorted(names)
}

// ListOrphans returns those of all hosts.
func ListOrphans(w *World) []*model.Orphan {
	w.T.Helper()
	list, _, err := store.Orphans.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return list
}

// ListDatastores returns the shared ones.
func ListDatastores(w *World) (all []*model.Datastore) {
	w.Update(func(tx *store.Tx) error { all = MustList(w, tx, store.Datastores); return nil })
	return all
}

// CountTasks counts the stored tasks, including finished ones.
func CountTasks(w *World) int {
	w.T.Helper()
	n, err := store.Tasks.Count(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return n
}

// ImageOn reports whether an image is READY on a number of hosts, with that progress.
func ImageOn(w *World, id string, hosts int, progress string) bool {
	img, err := store.Images.Get(w.Store, id)
	return err == nil && len(img.Hosts) == hosts && img.ReplicationProgress == progress && img.State == model.StateReady
}

// FailedStep returns the error of the step at which a task failed.
func FailedStep(t *testing.T, task *model.Task) model.Error {
	t.Helper()
	if task.State != model.TaskError || task.EndTime == 0 {
		t.Fatalf("got task\n%s\nwant it to have failed", Describe(task))
	}
	for _, s := range task.Steps {
		if s.State == model.TaskError && len(s.Errors) == 1 {
			return s.Errors[0]
		}
	}
	t.Fatalf("got task\n%s\nwant a failed step with one error", Describe(task))
	return model.Error{}
}

// DescribeOutcome summarizes the store without IDs and times, so that runs can be compared.
func DescribeOutcome(w *World) map[string]string {
	w.T.Helper()
	out := map[string]string{"unfinished tasks": w.Unfinished()}
	tasks, _, err := store.Tasks.List(w.Store, store.Query{Index: "projectId", Value: w.Project})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, t := range tasks {
		steps := ""
		for _, s := range t.Steps {
			steps += fmt.Sprintf(" %s=%s", s.Operation, s.State)
		}
		out["task "+t.Operation] += string(t.State) + steps
	}
	clusters, _, err := store.Clusters.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, c := range clusters {
		out["cluster "+c.Name] += fmt.Sprint(c.State, " task ", c.TaskID)
		for _, cond := range c.Conditions {
			out["cluster "+c.Name] += " " + cond.Type + "=" + cond.Status
		}
		for _, v := range ListNodes(w, c.ID) {
			out["vm "+v.Name] += string(v.State)
		}
	}
	vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: ""})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, v := range vms {
		out["vm "+v.Name] += fmt.Sprint(v.State, " task ", v.TaskID)
	}
	disks, _, err := store.Disks.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, d := range disks {
		out["disk "+d.Name] += fmt.Sprint(d.State, " on ", d.Host, " ", len(d.VMs), d.Moving, d.Left)
	}
	used := model.Capacity{}
	for _, h := range w.Hosts {
		u, err := ledger.HostUsages.Get(w.Store, h)
		if err != nil {
			w.T.Fatal(err)
		}
		used = used.Add(u.Used)
	}
	out["hosts"] = fmt.Sprintf("%+v", used)
	for name, ids := range Records(w, w.Store) {
		out[name] = fmt.Sprint(len(ids))
	}
	return out
}

// CheckOutcome compares two results of DescribeOutcome.
func CheckOutcome(t *testing.T, want, got map[string]string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the outcome differs from the reference run (-want +got):\n%s", diff)
	}
}
