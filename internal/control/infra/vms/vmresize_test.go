package vms_test

import (
	"context"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// A VM can change its flavor within its quota and its host's capacity. If the host fails to apply the
// change, the next start applies it.
func TestResizeVM(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h1", 4*controltest.GiB, nil)
	w.SetUp(s, controltest.Memory(5), "h1")
	ctx := context.Background()
	for name, gb := range map[string]float64{"small": 1, "fits": 4, "over-capacity": 5, "over-quota": 6} {
		w.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(name, gb)))
	}
	spec := controltest.VMSpec(w, "box")
	spec.Flavor = "small"
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, spec))
	before := w.Dump()
	resize := func(flavor string) (*model.Task, error) {
		return s.VMs.ResizeVM(ctx, id, model.VMResizeOperation{Flavor: flavor})
	}
	for flavor, code := range map[string]model.Code{"unknown": model.CodeFlavorNotFound,
		"over-capacity": model.CodeInsufficientCapacity, "over-quota": model.CodeQuotaError} {
		_, err := resize(flavor)
		controltest.Refused(t, err, code)
	}
	controltest.Same(t, before, w.Dump())

	hostMemory := func() int64 { return w.Fleet.Host("h1").Specs()[0].Resources.Memory }
	w.Done(resize("fits"))
	w.Audit()
	if v := controltest.GetVM(w, id); v.Flavor != "fits" || hostMemory() != 4*controltest.GiB {
		t.Errorf("got flavor %s and %d bytes on the host, want fits and 4 GiB", v.Flavor, hostMemory())
	}
	w.Done(resize("small"))
	w.Audit()
	controltest.Same(t, before, w.Dump())

	w.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error {
		if call.Op == "ResizeVM" {
			return model.Errorf(model.CodeHypervisorError, "injected failure")
		}
		return nil
	})
	controltest.FailedStep(t, w.Finished(resize("fits")))
	w.Audit()
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	if hostMemory() != controltest.GiB {
		t.Errorf("after the failed resize: got %d bytes, want 1 GiB", hostMemory())
	}
	w.Done(s.VMs.StartVM(ctx, id))
	if hostMemory() != 4*controltest.GiB {
		t.Errorf("after starting: got %d bytes, want 4 GiB", hostMemory())
	}
	_, err := resize("small")
	controltest.Refused(t, err, model.CodeStateError)
}

// A server accepts requests before its watch has loaded the hosts.
func TestResizeVMRightAfterStart(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	id := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.Done(w.Controller("new").VMs.ResizeVM(t.Context(), id, model.VMResizeOperation{Flavor: "cluster-master-vm"}))
}
