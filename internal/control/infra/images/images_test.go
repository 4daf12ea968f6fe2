package images_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// An eager upload does not wait for an unreachable host, which gets the image when it returns.
func TestEagerImageDoesNotWaitForSilentHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	w.Stop()
	stepper := w.Step()
	stepper.Silence("h2", w.Hosts[1])
	stepper.Serve()
	var mu sync.Mutex
	tried := 0
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "EnsureImage" && call.Host == "h2" && m == sim.Before {
			mu.Lock()
			defer mu.Unlock()
			tried++
		}
		return nil
	})
	task := w.Finished(stepper.Images.CreateImage(context.Background(), "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	if step := task.Steps[1]; task.State != model.TaskCompleted || step.Progress != "on 1 of 2 hosts" {
		t.Errorf("got task\n%s\nwant COMPLETED on 1 of 2 hosts", controltest.Describe(task))
	}
	if id := task.Entity.ID; !controltest.ImageOn(w, id, 1, "50%") {
		t.Error("want the image READY on 1 of 2 hosts")
	}
	mu.Lock()
	if tried != 0 {
		t.Errorf("got %d copy attempts to the unreachable host, want 0", tried)
	}
	mu.Unlock()
	w.Fleet.Host("h2").SetDown(false)
	stepper.Wake(hosts.Noun, w.Hosts[1])
	controltest.Await(w, store.Images, "the image to reach both hosts", func() bool { return controltest.ImageOn(w, task.Entity.ID, 2, "100%") })
}

// An eager upload completes even if a copy fails, and reports the error.
func TestEagerImageReportsFailures(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "EnsureImage" && call.Host == "h2" && m == sim.Before {
			return model.Errorf(model.CodeHypervisorError, "the pool is full")
		}
		return nil
	})
	task := w.Finished(s.Images.CreateImage(context.Background(), "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	if step := task.Steps[1]; task.State != model.TaskCompleted || step.Progress != "on 1 of 2 hosts: the pool is full" {
		t.Errorf("got task\n%s\nwant COMPLETED on 1 of 2 hosts, with the host's error", controltest.Describe(task))
	}
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	controltest.Await(w, store.Images, "the image to reach both hosts", func() bool { return controltest.ImageOn(w, task.Entity.ID, 2, "100%") })
}

// An image is copied to ParallelCopies hosts at a time.
func TestImageCopyConcurrency(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	var names []string
	for i := range 2*images.ParallelCopies + 1 {
		names = append(names, fmt.Sprintf("h%d", i))
	}
	var mu sync.Mutex
	var inside []string
	most := 0
	var once sync.Once
	full := make(chan struct{})
	w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
		if call.Op != "EnsureImage" {
			return nil
		}
		mu.Lock()
		if m == sim.After {
			inside = slices.DeleteFunc(inside, func(h string) bool { return h == call.Host })
			mu.Unlock()
			return nil
		}
		inside = append(inside, call.Host)
		most = max(most, len(inside))
		fills := len(inside) == images.ParallelCopies
		mu.Unlock()
		if fills {
			once.Do(func() {
				for range 10 { // store round trips give excess copies time to start
					if _, err := w.Store.Update(ctx, "", func(tx *store.Tx) error {
						_, err := store.Zones.Count(tx, store.Query{})
						return err
					}); err != nil {
						t.Error(err)
					}
				}
				close(full)
			})
		}
		select {
		case <-full:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	w.SetUp(s, controltest.Memory(10), names...)
	if !controltest.ImageOn(w, w.Image, len(names), "100%") || most != images.ParallelCopies {
		t.Errorf("got %d concurrent copies, want %d and the image on every host", most, images.ParallelCopies)
	}
}

// Deleting a host removes Pleiad's images from it on a best-effort basis.
func TestDeletedHostLosesImages(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	w.SetUp(s, controltest.Memory(10), "h1", "h2", "h3")
	second := w.Done(s.Images.CreateImage(ctx, "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	if left := w.Fleet.Host("h1").Images(); len(left) > 0 {
		t.Errorf("got images %v on the deleted host, want none", left)
	}
	if left := w.Fleet.Host("h2").Images(); !slices.Contains(left, second) || len(left) != 2 {
		t.Errorf("got images %v on h2, want both images", left)
	}

	// Cleanup calls have a deadline, and their failure does not block the deletion.
	w.SetHook(func(ctx context.Context, call sim.Call, _ sim.Moment) error {
		if call.Host != "h2" || call.Op == "Facts" {
			return nil
		}
		if at, ok := ctx.Deadline(); !ok || at.After(w.Clock.Now().Add(hosts.CleanTimeout)) {
			t.Errorf("%s: got deadline %v, want one within %s", call.Op, at, hosts.CleanTimeout)
		}
		if call.Op == "DeleteImage" {
			return errors.New("connection reset by peer")
		}
		return nil
	})
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[1]))

	// An unreachable host is not called at all.
	w.Stop()
	stepper := w.Step()
	stepper.Silence("h3", w.Hosts[2])
	w.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error {
		t.Errorf("unexpected %s call to an unreachable host", call.Op)
		return nil
	})
	w.Done(stepper.Hosts.DeleteHost(ctx, w.Hosts[2]))
	for key := range w.Dump() {
		if strings.HasPrefix(key, "hosts/") || strings.HasPrefix(key, "secrets/") || strings.HasPrefix(key, "host-usages/") {
			t.Errorf("%s was not deleted", key)
		}
	}
	if img, err := store.Images.Get(w.Store, second); err != nil || len(img.Hosts) != 0 {
		t.Errorf("got image %+v, %v; want it on no host", img, err)
	}
}

// Deleting an image does not wait for an unreachable host. The name is freed immediately, and the
// record is removed when the host returns or is deleted.
func TestImageDeletedWhileHostIsDown(t *testing.T) {
	t.Parallel()
	for _, then := range []string{"recovered", "deleted"} {
		t.Run(then, func(t *testing.T) {
			w := controltest.New(t, nil)
			s := w.Start()
			ctx := context.Background()
			w.SetUp(s, controltest.Memory(10), "h1", "h2")
			img := w.Done(s.Images.CreateImage(ctx, "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
			w.Stop()
			stepper := w.Step()
			stepper.Silence("h2", w.Hosts[1])
			stepper.Serve()

			w.Done(stepper.Images.DeleteImage(ctx, img))
			left, err := store.Images.Get(w.Store, img)
			if err != nil || left.Name != "" || len(left.Hosts) != 1 {
				t.Fatalf("got image %+v, %v; want it unnamed and on one host", left, err)
			}
			if slices.Contains(w.Fleet.Host("h1").Images(), img) {
				t.Error("the reachable host still has the image")
			}
			w.Done(stepper.Images.CreateImage(ctx, "second", "ON_DEMAND", bytes.NewReader(controltest.NodeImage(t))))

			if then == "recovered" {
				w.Fleet.Host("h2").SetDown(false)
				stepper.Wake(hosts.Noun, w.Hosts[1])
			} else {
				w.Done(stepper.Hosts.DeleteHost(ctx, w.Hosts[1]))
			}
			controltest.Await(w, store.Images, "the image record to be removed", func() bool {
				_, err := store.Images.Get(w.Store, img)
				return errors.Is(err, store.ErrNotFound)
			})
			if slices.Contains(w.Fleet.Host("h2").Images(), img) != (then == "deleted") {
				t.Errorf("got images %v on h2, want %s to remain only if the host was deleted", w.Fleet.Host("h2").Images(), img)
			}
		})
	}
}

func TestImageSkipsHostsThatCannotRunIt(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	facts := sim.DefaultFacts(4, 8*controltest.GiB, 100*controltest.GiB)
	facts.ImageFormats = []string{string(archive.QCOW2)}
	kvm := w.Fleet.AddHost("kvm", facts)
	w.Done(s.Hosts.CreateHost(t.Context(), controltest.HostSpec("kvm")))

	container := w.Done(s.Images.CreateImage(t.Context(), "container", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	disk := w.Done(s.Images.CreateImage(t.Context(), "disk", "EAGER", bytes.NewReader(archivetest.QCOW2())))
	if got := kvm.Images(); !slices.Equal(got, []string{disk}) {
		t.Errorf("got images %v on the host, want only %s", got, disk)
	}
	if !controltest.ImageOn(w, container, 1, "100%") {
		t.Error("want the container image complete with one copy")
	}
}

func TestVanishedImageIsCopiedAgain(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	d, _, err := w.Fleet.Connect(t.Context(), hypervisor.Target{Address: controltest.HostSpec("h1").Address, Fingerprint: sim.Fingerprint("h1")})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.DeleteImage(t.Context(), w.Image), d.Close()); err != nil {
		t.Fatal(err)
	}
	w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.AuditHosts()
}

// A template that all hosts refuse fails at once, even if it was meant to be copied on demand.
func TestRefusedImage(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	w.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error {
		if call.Op == "EnsureImage" {
			return model.Errorf(model.CodeUnsupported, "the template has no agent")
		}
		return nil
	})
	template := archivetest.KubernetesIn(t, archivetest.Version, archive.Template, []byte("golden"))
	task := w.Finished(s.Images.CreateImage(t.Context(), "golden", "ON_DEMAND", bytes.NewReader(template)))
	if text := controltest.Describe(task); task.State != model.TaskError || !strings.Contains(text, "has no agent") {
		t.Errorf("got task\n%s\nwant ERROR with the hosts' reason", text)
	}
	spec := controltest.ClusterSpec("demo", 1)
	spec.ImageID = task.Entity.ID
	_, err := s.Clusters.CreateCluster(t.Context(), w.Project, spec)
	controltest.Refused(t, err, model.CodeInvalidImageState)
	w.Done(s.Images.DeleteImage(t.Context(), task.Entity.ID))
}
