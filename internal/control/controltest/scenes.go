package controltest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// SetUpForVMs returns a running world that also has a persistent disk flavor.
func SetUpForVMs(t *testing.T, hosts ...string) (*World, *Server) {
	t.Helper()
	w := New(t, nil)
	s := w.Start()
	w.SetUp(s, Memory(100), hosts...)
	w.Done(s.Tenancy.CreateFlavor(context.Background(), PersistentFlavor))
	return w, s
}

// StartSilentNode creates a cluster whose only node never calls the controller, and returns the node's
// bootstrap data.
func StartSilentNode(t *testing.T) (*World, *Server, bootstrap.Bootstrap) {
	t.Helper()
	booted := make(chan bootstrap.Bootstrap, 1)
	w := New(t, func(w *World) {
		w.Nodes.Boot = func(ctx context.Context, b bootstrap.Bootstrap) {
			booted <- b
			<-ctx.Done()
		}
	})
	s := w.Start()
	w.SetUp(s, Memory(10), "h1")
	if _, err := s.Clusters.CreateCluster(context.Background(), w.Project, ClusterSpec("demo", 0)); err != nil {
		t.Fatal(err)
	}
	return w, s, <-booted
}

// ImageWithBalancer uploads an image whose default add-on "lb" has two addresses.
func ImageWithBalancer(w *World, s *Server, version string) string {
	file := archivetest.KubernetesIn(w.T, archivetest.Version, archive.LXDSquashfs, []byte(version), model.AddOn{
		Name: "lb", Version: version, Description: "d", Default: true, Token: true,
		Values: []model.AddOnValue{{Name: "addresses", Type: "integer", Description: "d", Default: "2", Maximum: 9}},
	})
	return w.Done(s.Images.CreateImage(context.Background(), version, "EAGER", bytes.NewReader(file)))
}

// StartBalancer creates a cluster with the add-on "lb" in a project with a quota of three addresses.
func StartBalancer(t *testing.T) (w *World, s *Server, cluster string) {
	w = New(t, nil)
	s = w.Start()
	w.SetUp(s, append(Memory(40), model.QuotaLineItem{Key: "floating-ip", Value: 3, Unit: model.UnitCount}), "h1")
	spec := ClusterSpec("demo", 1)
	spec.ImageID = ImageWithBalancer(w, s, "v1")
	cluster = w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, spec))
	AwaitBalancer(w, cluster, "v1", 2)
	return w, s, cluster
}

// AwaitBalancer waits until the add-on of StartBalancer has a version and a number of addresses.
func AwaitBalancer(w *World, id, version string, addresses int) {
	w.T.Helper()
	Await(w, store.VMs, "the workers' filters to pass the addresses", func() bool {
		want := GetCluster(w, id).AddOnAddresses()
		return len(want) == addresses && !slices.ContainsFunc(ListNodes(w, id), func(v *model.VM) bool {
			return v.Pool != "" && !slices.Equal(v.Networks[0].Floating, want)
		})
	})
	Await(w, store.Clusters, "the add-on to be available", func() bool {
		cl := GetCluster(w, id)
		return cl.AddOns[0].Health.Status == "True" && cl.AddOns[0].Version == version && len(cl.RetiredAddresses) == 0
	})
	w.Audit()
}

// AwaitHealthy waits until a cluster has the given number of ready nodes and none of the VMs listed in
// without.
func AwaitHealthy(w *World, clusterID string, nodes int, without ...string) {
	w.T.Helper()
	exist := func() bool {
		all := ListNodes(w, clusterID)
		return len(all) == nodes && !slices.ContainsFunc(all, func(v *model.VM) bool {
			return slices.Contains(without, v.ID) || v.Deleting
		})
	}
	Await(w, store.VMs, "exactly the wanted VMs to exist", exist)
	Await(w, store.Clusters, "all nodes to be ready", func() bool {
		ready := model.ConditionOf(GetCluster(w, clusterID).Conditions, "DNSReady")
		return exist() && ready.Status == "True" && strings.HasPrefix(ready.Message, fmt.Sprintf("%d of %d", nodes, nodes))
	})
	Await(w, store.VMs, "surplus VMs to be deleted", func() bool { return len(ListNodes(w, clusterID)) == nodes })
}

// TouchCluster modifies a cluster to trigger its reconciliation.
func TouchCluster(w *World, clusterID string) {
	w.T.Helper()
	w.Update(func(tx *store.Tx) error {
		c, err := store.Clusters.Get(tx, clusterID)
		if err != nil {
			return err
		}
		c.Tags = append(c.Tags, "touched")
		return store.Clusters.Put(tx, c)
	})
}

// AdvanceWithHeartbeats advances the clock, then sends a heartbeat for every node of the cluster
// except the silent ones.
func AdvanceWithHeartbeats(w *World, s *Server, clusterID string, d time.Duration, silent ...string) {
	w.T.Helper()
	for _, v := range ListNodes(w, clusterID) {
		if !slices.Contains(silent, v.ID) { // or the controller could see it as silent for a moment
			s.Nodes.Tracker.Heard(v.ID, w.Clock.Now().Add(d).UnixMilli())
		}
	}
	w.Clock.Advance(d)
	for _, v := range ListNodes(w, clusterID) {
		if !slices.Contains(silent, v.ID) {
			if err := s.Nodes.Heartbeat(context.Background(), v.ID); err != nil && !errors.Is(err, model.ErrorOf(model.CodeVMNotFound)) {
				w.T.Fatal(err)
			}
		}
	}
	TouchCluster(w, clusterID)
}

// LoseNode deletes a node's VM directly on its host and advances the clock until the node counts as
// lost. It returns the VM's ID.
func LoseNode(w *World, s *Server, clusterID, name string) string {
	w.T.Helper()
	i := slices.IndexFunc(ListNodes(w, clusterID), func(v *model.VM) bool { return v.Name == name })
	lost := ListNodes(w, clusterID)[i]
	if !w.Fleet.Host(lost.Host).Remove(lost.ID) {
		w.T.Fatalf("%s is not on host %s", name, lost.Host)
	}
	<-w.Nodes.Ended(lost.ID)
	w.Done(s.Hosts.SyncHost(context.Background(), lost.HostID))
	Await(w, store.VMs, "the VM to be marked missing", func() bool {
		v, err := store.VMs.Get(w.Store, lost.ID)
		return err == nil && model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False"
	})
	AdvanceWithHeartbeats(w, s, clusterID, 61*time.Second, lost.ID)
	return lost.ID
}

// TriggerHostCheck suspends and resumes a host, which makes the controller check it.
func TriggerHostCheck(w *World, s *Server, hostID string) {
	w.T.Helper()
	w.Done(s.Hosts.SuspendHost(context.Background(), hostID))
	w.Done(s.Hosts.ResumeHost(context.Background(), hostID))
}

// MatchOnce returns a predicate that matches only the first such call after arm is called.
func MatchOnce(op string, moment sim.Moment) (arm func(), matches func(sim.Call, sim.Moment) bool) {
	var armed atomic.Bool
	return func() { armed.Store(true) }, func(call sim.Call, m sim.Moment) bool {
		return call.Op == op && m == moment && armed.CompareAndSwap(true, false)
	}
}
