package hosts_test

import (
	"context"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

func TestHostWithoutQuotaKeepsTheLastOne(t *testing.T) {
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("cloud", 64*controltest.GiB, nil)
	id := w.Done(s.Hosts.CreateHost(t.Context(), controltest.HostSpec("cloud")))
	w.Stop()

	stepper := w.Step()
	check := func(failure error) *model.Host {
		t.Helper()
		w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
			if c.Op == "Facts" {
				return failure
			}
			return nil
		})
		stepper.Check(id)

		h, err := store.Hosts.Get(w.Store, id)
		if err != nil {
			t.Fatal(err)
		}
		return h
	}

	outage := model.Errorf(model.CodeHostUnreachable, "Service Quotas is down").WithAction("try again later")
	h := check(&hypervisor.QuotaError{Cause: outage})
	if !h.Answers() || h.Facts.Capacity.Memory != 64*controltest.GiB || len(h.Facts.Datastores) == 0 {
		t.Errorf("got %+v and %+v, want a host that answers and has its last capacity", h.Conditions, h.Facts)
	}
	if got := health.OfHost(h); got.Status != model.HealthDegraded || !strings.Contains(got.Problem, outage.Message) {
		t.Errorf("got the health %+v, want a warning with the cause", got)
	}

	if got := health.OfHost(check(nil)); got.Status != model.HealthHealthy {
		t.Errorf("got the health %+v after the outage, want no warning", got)
	}
}
