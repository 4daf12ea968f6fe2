package control_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// pollUntil waits for a condition that cannot be watched in the store.
func pollUntil(t *testing.T, what string, cond func() bool) {
	t.Helper()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(controltest.Timeout)
	for !cond() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("timed out after %s waiting for %s", controltest.Timeout, what)
		}
	}
}

// haltOnCleanup stops a server when the test ends. The returned function stops it earlier.
func haltOnCleanup(t *testing.T, s *controltest.Server) (halt func()) {
	halt = sync.OnceFunc(func() {
		if err := s.Halt(); err != nil {
			t.Errorf("stopping the controller: %v", err)
		}
	})
	t.Cleanup(halt)
	return halt
}

// awaitShards waits until the given replicas own all shards, and each owns at least one.
func awaitShards(w *controltest.World, replicas ...string) {
	w.T.Helper()
	controltest.Await(w, store.Replicas, fmt.Sprintf("replicas %v to own all shards", replicas), func() bool {
		var owned []int
		for _, id := range replicas {
			r, err := store.Replicas.Get(w.Store, id)
			if err != nil || r.State != model.ReplicaReady || len(r.Shards) == 0 {
				return false
			}
			owned = append(owned, r.Shards...)
		}
		slices.Sort(owned)
		return len(owned) == reconcile.Shards && len(slices.Compact(owned)) == reconcile.Shards
	})
}

func TestReplicasJoinAndLeave(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	a := w.Start()
	awaitShards(w, "a")
	if urls := a.Nodes.ControllerURLs("node"); len(urls) != 1 {
		t.Errorf("got controller URLs %v, want 1", urls)
	}
	config := w.Config("b")
	config.NodeEndpoints = []string{"https://100.64.0.2:9443"}
	haltB := haltOnCleanup(t, controltest.Run(control.New(config)))
	awaitShards(w, "a", "b")
	first := map[string]bool{}
	for n := range 100 {
		urls := a.Nodes.ControllerURLs(fmt.Sprint("node-", n))
		if len(urls) != 2 {
			t.Fatalf("got controller URLs %v, want 2", urls)
		}
		first[urls[0]] = true
	}
	if len(first) != 2 {
		t.Error("all nodes prefer the same replica, want them spread over both")
	}
	s, err := a.Status(context.Background())
	if err != nil || s.Status != "READY" || len(s.Components) != 3 {
		t.Errorf("got status %+v, %v; want READY with 3 components", s, err)
	}
	haltB()
	awaitShards(w, "a")
	awaitBGone := func() {
		t.Helper()
		controltest.Await(w, store.Replicas, "replica b to be marked gone", func() bool {
			r, err := store.Replicas.Get(w.Store, "b")
			return err == nil && r.State == model.ReplicaGone && r.LastSeenTime > 0 && len(r.Shards) == 0
		})
	}
	awaitBGone()
	if s, err = a.Status(context.Background()); err != nil || s.Status != "PARTIAL_ERROR" || !strings.Contains(fmt.Sprint(s.Components), "gone since") {
		t.Errorf("got status %+v, %v; want PARTIAL_ERROR reporting the missing replica", s, err)
	}
	haltB = haltOnCleanup(t, controltest.Run(control.New(config))) // restart b
	awaitShards(w, "a", "b")
	haltB()
	awaitShards(w, "a")
	awaitBGone()

	// The record of a stopped replica expires after a week.
	w.Clock.Advance(7*24*time.Hour + time.Minute)
	w.Stop()
	w.Start()
	controltest.Await(w, store.Replicas, "replica b's record to expire", func() bool {
		_, err := store.Replicas.Get(w.Store, "b")
		return errors.Is(err, store.ErrNotFound)
	})
}

// A heartbeat sent to one replica reaches the others, even if their clocks differ.
func TestReplicasShareHeartbeats(t *testing.T) {
	t.Parallel()
	w, _, boot := controltest.StartSilentNode(t)
	config := w.Config("b")
	config.Clock = func() time.Time { return w.Clock.Now().Add(-time.Hour) }
	b := controltest.Run(control.New(config))
	haltOnCleanup(t, b)
	awaitShards(w, "a", "b")
	a := w.Server

	w.Clock.Advance(10 * time.Minute)
	if silent := a.Nodes.Tracker.Silent(boot.NodeID, a.Deployment.Now()); silent < 10*60_000 {
		t.Fatalf("got %d ms of silence, want at least 10 minutes", silent)
	}
	if err := b.Nodes.Heartbeat(context.Background(), boot.NodeID); err != nil {
		t.Fatal(err)
	}
	w.Clock.Advance(time.Minute)
	b.Nodes.Tracker.Launched("a node that was just started", b.Deployment.Now()) // makes b publish immediately
	pollUntil(t, "the heartbeat to reach replica a", func() bool { return a.Nodes.Tracker.Silent(boot.NodeID, a.Deployment.Now()) < 70_000 })
	const started = "a node that was just started"
	pollUntil(t, "the reset to reach replica a", func() bool { return a.Nodes.Tracker.Silent(started, a.Deployment.Now()) < 70_000 })
	if at := a.Nodes.Tracker.LastHeartbeat(started); at != 0 {
		t.Errorf("got a heartbeat at %d, want none from a reset", at)
	}
}

// fakePeers serves the image files of in-process replicas, by endpoint.
type fakePeers struct {
	mu          sync.Mutex
	files       map[string]*imagefile.Store // nil for an unreachable replica
	controllers sync.Map                    // of *control.Controller
}

func (b *fakePeers) ImageFile(_ context.Context, endpoints []string, id string) (io.ReadCloser, error) {
	b.mu.Lock()
	files := b.files[endpoints[0]]
	b.mu.Unlock()
	if files == nil {
		return nil, errors.New("connection refused")
	}
	var out bytes.Buffer
	if err := files.Export(id, &out); err != nil {
		return nil, err
	}
	return io.NopCloser(&out), nil
}

func (b *fakePeers) ChangesFile(ctx context.Context, endpoints []string, id, name string) (io.ReadCloser, error) {
	c, ok := b.controllers.Load(endpoints[0])
	if !ok {
		return nil, errors.New("connection refused")
	}
	var out bytes.Buffer
	return io.NopCloser(&out), c.(*control.Controller).ChangeLogs.ExportChanges(ctx, id, name, &out)
}

func (b *fakePeers) BackupFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error) {
	c, ok := b.controllers.Load(endpoints[0])
	if !ok {
		return nil, errors.New("connection refused")
	}
	var out bytes.Buffer
	return io.NopCloser(&out), c.(*control.Controller).Backups.ExportToReplica(ctx, id, &out)
}

// replica returns a controller with its own image directory.
func (b *fakePeers) replica(w *controltest.World, id string) *control.Controller {
	w.T.Helper()
	files, err := imagefile.Open(filepath.Join(w.T.TempDir(), id))
	if err != nil {
		w.T.Fatal(err)
	}
	config := w.Config(id)
	config.Images, config.Peers, config.NodeEndpoints = files, b, []string{"https://" + id}
	b.mu.Lock()
	b.files["https://"+id] = files
	b.mu.Unlock()
	c := control.New(config)
	b.controllers.Store("https://"+id, c)
	return c
}

// Every replica fetches an image's file and keeps it until the image is deleted. A condition reports
// when the only replica with the file is down.
func TestImageFilesOfReplicas(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	b := &fakePeers{files: map[string]*imagefile.Store{}}
	first, second := controltest.Run(b.replica(w, "first")), controltest.Run(b.replica(w, "second"))
	haltFirst := haltOnCleanup(t, first)
	haltOnCleanup(t, second)
	awaitShards(w, "first", "second")
	firstFiles, secondFiles := b.files["https://first"], b.files["https://second"]
	awaitImageOn := func(id string, replicas ...string) {
		t.Helper()
		controltest.Await(w, store.Images, fmt.Sprintf("the image to be on replicas %v", replicas), func() bool {
			img, err := store.Images.Get(w.Store, id)
			return err == nil && slices.Equal(img.Replicas, replicas)
		})
	}
	ctx := context.Background()
	id := w.Done(first.Images.CreateImage(ctx, "one", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	awaitImageOn(id, "first", "second")
	original, err1 := firstFiles.Describe(id)
	fetched, err2 := secondFiles.Describe(id)
	if err := errors.Join(err1, err2); err != nil || original.SHA256 != fetched.SHA256 || original.Size != fetched.Size {
		t.Errorf("original is %+v: got copy %+v, %v; want the same checksum and size", original, fetched, err)
	}

	// A missing file is fetched again.
	if err := secondFiles.Delete(id); err != nil {
		t.Fatal(err)
	}
	if err := second.Images.Files.Await(ctx, id); err != nil {
		t.Errorf("waiting for the missing file: %v", err)
	}
	if _, err := secondFiles.Describe(id); err != nil {
		t.Errorf("a lost file was not fetched again: %v", err)
	}
	awaitImageOn(id, "first", "second")

	// A file that only one replica has is unavailable until that replica returns.
	b.mu.Lock()
	files := b.files["https://first"]
	b.files["https://first"] = nil
	b.mu.Unlock()
	alone := w.Done(first.Images.CreateImage(ctx, "two", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	awaitImageOn(alone, "first")
	haltFirst()
	controltest.Await(w, store.Images, "the image to report its file unavailable", func() bool {
		img, err := store.Images.Get(w.Store, alone)
		return err == nil && len(img.Conditions) == 1 && img.Conditions[0].Status == "False" &&
			strings.Contains(img.Conditions[0].Message, "only on server first")
	})
	if err := second.Images.Files.Await(ctx, alone); !errors.Is(err, model.ErrorOf(model.CodeImageFileGone)) {
		t.Errorf("got %v, want ImageFileGone", err)
	}
	b.mu.Lock()
	b.files["https://first"] = files
	b.mu.Unlock()
	config := w.Config("first")
	config.Images, config.Peers, config.NodeEndpoints = files, b, []string{"https://first"}
	haltOnCleanup(t, controltest.Run(control.New(config)))
	awaitImageOn(alone, "first", "second")
	controltest.Await(w, store.Images, "the image's condition to clear", func() bool {
		img, err := store.Images.Get(w.Store, alone)
		return err == nil && len(img.Conditions) == 0
	})

	// Deleting the image removes its file from every replica.
	w.Done(second.Images.DeleteImage(ctx, id))
	for _, files := range []*imagefile.Store{firstFiles, secondFiles} {
		pollUntil(t, "the image file to be removed", func() bool {
			_, err := files.Describe(id)
			return errors.Is(err, fs.ErrNotExist)
		})
	}
}

// partition is a Connector that cannot reach any host while cut is set.
type partition struct {
	fleet *sim.Fleet
	mu    sync.Mutex
	cut   bool
}

func (c *partition) set(cut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cut = cut
}

func (c *partition) err(address string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cut {
		return model.Errorf(model.CodeHostUnreachable, "no route to %s", address)
	}
	return nil
}

func (c *partition) Describe() hypervisor.Description { return c.fleet.Describe() }

func (c *partition) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	if err := c.err(t.Address); err != nil {
		return nil, "", err
	}
	d, fingerprint, err := c.fleet.Connect(ctx, t)
	return partitionDriver{d, c, t.Address}, fingerprint, err
}

type partitionDriver struct {
	hypervisor.Driver
	network *partition
	address string
}

func (d partitionDriver) Facts(ctx context.Context) (model.HostFacts, error) {
	if err := d.network.err(d.address); err != nil {
		return model.HostFacts{}, err
	}
	return d.Driver.Facts(ctx)
}

// A replica that cannot reach any host gives up its shards until it can again.
func TestIsolatedReplicaGivesUpShards(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	networks := map[string]*partition{}
	var servers []*controltest.Server
	for _, id := range []string{"a", "b"} {
		networks[id] = &partition{fleet: w.Fleet}
		config := w.Config(id)
		config.Connectors = hypervisor.Connectors{"sim": networks[id]}
		s := controltest.Run(control.New(config))
		haltOnCleanup(t, s)
		servers = append(servers, s)
	}
	awaitShards(w, "a", "b")
	hostOf := func(replica string) string {
		r, err := store.Replicas.Get(w.Store, replica)
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range w.Hosts {
			if slices.Contains(r.Shards, reconcile.ShardOf(h)) {
				return h
			}
		}
		return ""
	}
	// Ids are random, so add hosts until each replica owns one.
	for len(w.Hosts) < 8 || hostOf("a") == "" || hostOf("b") == "" {
		name := fmt.Sprint("h", len(w.Hosts))
		w.Host(name, controltest.GiB, nil)
		w.Hosts = append(w.Hosts, w.Done(servers[0].Hosts.CreateHost(t.Context(), controltest.HostSpec(name))))
	}
	networks["b"].set(true)
	// A failed VM operation would request this check.
	if err := hosts.RequestCheck(t.Context(), tasks.NewUserWriter(w.Store), hostOf("b"), w.Clock.Now().UnixMilli()); err != nil {
		t.Fatal(err)
	}
	awaitShards(w, "a")
	controltest.Await(w, store.Hosts, "all hosts to be reachable", func() bool {
		return !slices.ContainsFunc(w.Hosts, func(id string) bool {
			h, err := store.Hosts.Get(w.Store, id)
			return err != nil || !h.Answers()
		})
	})
	networks["b"].set(false)
	awaitShards(w, "a", "b")
}
