package control_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/upgrades"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// fleet has clusters of one node, and a newer image.
type fleet struct {
	*controltest.World
	s     *controltest.Server
	newer string
	ids   map[string]string // by name
	// budgets has the names of the clusters in which a check finds a disruption budget, and broken
	// those in which it fails. held has a channel for each cluster whose new node waits until that is closed.
	budgets, broken, held sync.Map
}

func newFleet(t *testing.T, names ...string) *fleet {
	t.Helper()
	t.Parallel()
	f := &fleet{ids: map[string]string{}}
	clusterOf := func(n bootstrap.Bootstrap) string { return strings.Split(n.Hostname, "-")[0] }
	isCheck := func(step plan.Step) bool { return strings.HasPrefix(step.ID, "upgrade-check") }
	f.World = controltest.New(t, func(w *controltest.World) {
		w.Nodes.Boot = func(ctx context.Context, n bootstrap.Bootstrap) {
			if release, ok := f.held.Load(clusterOf(n)); ok {
				select {
				case <-release.(chan struct{}):
				case <-ctx.Done():
				}
			}
		}
		w.Nodes.Do = func(_ context.Context, n bootstrap.Bootstrap, step plan.Step) error {
			if _, ok := f.broken.Load(clusterOf(n)); ok && isCheck(step) {
				return errors.New("connection refused")
			}
			return nil
		}
		w.Nodes.Output = func(n bootstrap.Bootstrap, step plan.Step) string {
			if _, ok := f.budgets.Load(clusterOf(n)); ok && isCheck(step) {
				return "budget 1 1 1 shop/db\n"
			}
			return ""
		}
	})
	f.s = f.Start()
	f.SetUp(f.s, controltest.Memory(64), "h1")
	for _, name := range names {
		f.ids[name] = f.Done(f.s.Clusters.CreateCluster(t.Context(), f.Project, controltest.ClusterSpec(name, 0)))
	}
	f.newer = f.NewImage(f.s, "newer", controltest.NewerVersion)
	return f
}

func (f *fleet) hold(name string) (release func()) {
	c := make(chan struct{})
	f.held.Store(name, c)
	return func() { close(c) }
}

func (f *fleet) check(name string, change func(*model.ClusterUpgradeCheckSpec)) *model.Task {
	f.T.Helper()
	spec := model.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: controltest.ToImage(f.newer)}
	if change != nil {
		change(&spec)
	}
	return f.Finished(f.s.Upgrades.CheckUpgrade(tasks.RequestedBy(f.T.Context(), "ada"), f.ids[name], spec))
}

// wantUpgraded checks which clusters have the newer image, or are changing to it.
func (f *fleet) wantUpgraded(want ...string) {
	f.T.Helper()
	var got []string
	for name, id := range f.ids {
		if controltest.GetCluster(f.World, id).ImageID == f.newer {
			got = append(got, name)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		f.T.Errorf("got the newer image in %q, want %q", got, want)
	}
}

func (f *fleet) awaitUpgrade(name string) {
	f.T.Helper()
	controltest.Await(f.World, store.Clusters, "the upgrade of "+name, func() bool {
		cl := controltest.GetCluster(f.World, f.ids[name])
		return cl.ImageID == f.newer && cl.State == model.ClusterReady
	})
}

func (f *fleet) awaitProgress(task *model.Task, want string) {
	f.T.Helper()
	controltest.Await(f.World, store.Tasks, want, func() bool {
		now, err := store.Tasks.Get(f.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, want)
	})
}

// setWindow gives a cluster a daily window of two hours that opens after a time.
func (f *fleet) setWindow(name string, in time.Duration) {
	f.T.Helper()
	from := f.Clock.Now().Add(in).UTC()
	text := from.Format("15:04-") + from.Add(2*time.Hour).Format("15:04")
	f.Done(f.s.Clusters.UpdateCluster(f.T.Context(), f.ids[name], withWindow(text)))
}

func wantFailure(t *testing.T, task *model.Task, want string) {
	t.Helper()
	if task.State != model.TaskError || !strings.Contains(task.Steps[0].Errors[0].Message, want) {
		t.Errorf("got task\n%s\nwant a failure with %q", controltest.Describe(task), want)
	}
}

func TestUpgradeCheck(t *testing.T) {
	f := newFleet(t, "a")
	start := func(spec *model.ClusterUpgradeCheckSpec) { spec.Start = true }
	_, err := f.s.Upgrades.CheckUpgrade(t.Context(), f.ids["a"],
		model.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: controltest.ToImage(f.Image)})
	_ = controltest.Refused(t, err, model.CodeInvalidEntity)
	f.Done(f.check("a", nil), nil)

	f.broken.Store("a", true)
	wantFailure(t, f.check("a", start), "cannot check cluster a: connection refused")
	f.broken.Delete("a")
	f.budgets.Store("a", true)
	wantFailure(t, f.check("a", start), "the disruption budget shop/db allows no eviction")
	f.wantUpgraded()

	passed := f.check("a", func(spec *model.ClusterUpgradeCheckSpec) { spec.Start, spec.Force = true, true })
	upgrade := f.Finished(&model.Task{ID: passed.Steps[0].Options[model.OptionUpgradeTask]}, nil)
	if upgrade.State != model.TaskCompleted || upgrade.Operation != model.OpChangeClusterVersion || upgrade.RequestedBy != "ada" {
		t.Errorf("got task\n%s\nby %q, want ada's completed upgrade", controltest.Describe(upgrade), upgrade.RequestedBy)
	}
	f.wantUpgraded("a")
}

func TestRolloutStopsAtTheFirstFailure(t *testing.T) {
	f := newFleet(t, "a", "b", "c")
	f.budgets.Store("b", true)
	wantFailure(t, f.Finished(f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{})),
		fmt.Sprintf("stopped after 1 cluster: cluster b (%s) has failed: cluster b is not ready", f.ids["b"]))
	f.wantUpgraded("a")

	f.budgets.Delete("b")
	again := f.Finished(f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{}))
	if again.State != model.TaskCompleted || again.Steps[0].Progress != "2 of 2 clusters upgraded" {
		t.Errorf("got task\n%s\nwant the other two upgraded", controltest.Describe(again))
	}
	f.wantUpgraded("a", "b", "c")

	far := f.NewImage(f.s, "far", "v9.10.0")
	_, err := f.s.Upgrades.RollOutImage(t.Context(), far, model.ImageRolloutSpec{})
	if e := controltest.Refused(t, err, model.CodeInvalidEntity); !strings.Contains(e.Message, "no outdated cluster can take the image: cluster a") {
		t.Errorf("got %v, want all clusters left out", e)
	}
	for image, code := range map[string]model.Code{far: model.CodeInvalidEntity, f.Image: model.CodeInvalidEntity, "absent": model.CodeImageNotFound} {
		_, err := f.s.Upgrades.RollOutImage(t.Context(), image, model.ImageRolloutSpec{ClusterIDs: []string{f.ids["a"]}})
		_ = controltest.Refused(t, err, code)
	}
}

func TestRolloutTakesAFewAtATimeAndSurvivesARestart(t *testing.T) {
	f := newFleet(t, "a", "b", "c", "d")
	releaseA, releaseB, releaseC := f.hold("a"), f.hold("b"), f.hold("c")
	task, err := f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{Parallel: 2})
	if err != nil {
		t.Fatal(err)
	}
	f.awaitProgress(task, "0 of 4 clusters upgraded; upgrading a, b")
	_, err = f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{})
	_ = controltest.Refused(t, err, model.CodeConcurrentTask)

	f.Kill()
	f.s = f.Start()
	releaseA()
	f.awaitProgress(task, "1 of 4 clusters upgraded; upgrading b, c")
	controltest.Await(f.World, store.Clusters, "the upgrades of b and c to start", func() bool {
		return controltest.GetCluster(f.World, f.ids["b"]).ImageID == f.newer && controltest.GetCluster(f.World, f.ids["c"]).ImageID == f.newer
	})
	f.Done(f.s.CancelTask(t.Context(), task.ID))
	releaseB()
	releaseC()
	f.awaitUpgrade("b")
	f.awaitUpgrade("c")
	f.wantUpgraded("a", "b", "c")
	if n, err := upgrades.Rollouts.Count(f.Store, store.Query{}); n != 0 {
		t.Errorf("got %d rollouts and %v, want none", n, err)
	}
}

func TestRolloutLeavesOutAClusterThatHasFailed(t *testing.T) {
	f := newFleet(t, "a", "b")
	f.Stop()
	task, err := f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{})
	f.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, f.ids["a"])
		if err != nil {
			return err
		}
		cl.State = model.ClusterFatalError
		return store.Clusters.Put(tx, cl)
	})
	f.s = f.Start()
	if task = f.Finished(task, err); task.Steps[0].Progress != "1 of 1 cluster upgraded; 1 left out" || len(task.Steps[0].Warnings) != 1 {
		t.Errorf("got task\n%s\nwant a warning about the cluster that has failed", controltest.Describe(task))
	}
	f.wantUpgraded("b")
}

func TestRolloutWaitsForWindows(t *testing.T) {
	f := newFleet(t, "a", "b")
	f.setWindow("a", 6*time.Hour)
	task, err := f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{})
	if err != nil {
		t.Fatal(err)
	}
	f.awaitProgress(task, "1 of 2 clusters upgraded; the others start when")
	f.wantUpgraded("b")
	f.Done(f.s.CancelTask(t.Context(), task.ID))
	f.Done(f.s.Upgrades.RollOutImage(t.Context(), f.newer, model.ImageRolloutSpec{IgnoreWindows: true}))
	f.wantUpgraded("a", "b")
}

func TestClustersFollowTheirTypeInTheirWindows(t *testing.T) {
	f := newFleet(t, "blocked", "closed", "manual", "open")
	_, err := f.s.Clusters.UpdateCluster(t.Context(), f.ids["open"], withWindow("weekends"))
	_ = controltest.Refused(t, err, model.CodeInvalidEntity)
	f.budgets.Store("blocked", true)
	f.setWindow("blocked", -time.Hour)
	f.setWindow("closed", 6*time.Hour)
	f.setWindow("open", -time.Hour)
	checks := func() (failed int) {
		all, _, _ := store.Tasks.List(f.Store, store.Query{Index: "entityId", Value: f.ids["blocked"]})
		return len(slices.DeleteFunc(slices.Clone(all), func(t *model.Task) bool { return t.Operation != model.OpCheckUpgrade || !t.State.Finished() }))
	}

	f.Done(f.s.Clusters.DisableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "KUBERNETES"}))
	f.Done(f.s.Clusters.EnableClusterType(t.Context(), model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: f.newer}))
	f.awaitUpgrade("open")
	controltest.Await(f.World, store.Tasks, "the check of the blocked cluster", func() bool { return checks() > 0 })
	f.wantUpgraded("open")

	f.budgets.Delete("blocked")
	controltest.TouchCluster(f.World, f.ids["blocked"])
	f.setWindow("closed", -time.Hour)
	f.awaitUpgrade("closed")
	if f.wantUpgraded("closed", "open"); checks() != 1 {
		t.Errorf("got %d checks of the blocked cluster, want one in each window", checks())
	}
}

func TestSBOM(t *testing.T) {
	f := newFleet(t)
	dir, m := t.TempDir(), archivetest.Manifest(controltest.NewerVersion)
	for _, format := range []archive.Format{archive.LXDSquashfs, archive.SBOM} {
		file := filepath.Join(dir, string(format))
		err := os.WriteFile(file, []byte("content of "+format), 0o600)
		p, describeErr := archive.Describe(file, string(format), format)
		if err := errors.Join(err, describeErr); err != nil {
			t.Fatal(err)
		}
		m.Payloads = append(m.Payloads, p)
	}
	var file, got bytes.Buffer
	if err := archive.Write(&file, &m, dir); err != nil {
		t.Fatal(err)
	}
	id := f.Done(f.s.Images.CreateImage(t.Context(), "listed", "EAGER", &file))
	if err := f.s.Images.ExportSBOM(t.Context(), id, &got); got.String() != "content of cyclonedx-json" {
		t.Errorf("got %q and %v, want the payload", &got, err)
	}
	if img, err := store.Images.Get(f.Store, id); err != nil || !img.HasSBOM || len(img.Formats) != 1 {
		t.Errorf("got %+v and %v, want an image with an SBOM and one format", img, err)
	}
	_ = controltest.Refused(t, f.s.Images.ExportSBOM(t.Context(), f.newer, io.Discard), model.CodeNotFound)
}

func withWindow(text string) (spec model.ClusterUpdateSpec) {
	spec.UpgradeWindow = &text
	return spec
}
