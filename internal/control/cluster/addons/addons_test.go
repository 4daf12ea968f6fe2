package addons_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func TestAddOnLifecycle(t *testing.T) {
	t.Parallel()
	w, s, id := controltest.StartBalancer(t)
	ctx := t.Context()
	refused := func(want model.Code) func(*model.Task, error) {
		return func(_ *model.Task, err error) {
			t.Helper()
			if !errors.Is(err, model.ErrorOf(want)) {
				t.Fatalf("got error %v, want %s", err, want)
			}
		}
	}
	setAddresses := func(n string) (*model.Task, error) {
		return s.AddOns.ChangeAddOns(ctx, id, model.AddOnChange{Values: model.AddOnValues{"lb": {"addresses": n}}})
	}
	second := controltest.ClusterSpec("second", 0)
	second.ImageID = controltest.GetCluster(w, id).ImageID
	refused(model.CodeQuotaError)(s.Clusters.CreateCluster(ctx, w.Project, second))
	refused(model.CodeQuotaError)(setAddresses("4"))
	w.Done(setAddresses("3"))
	controltest.AwaitBalancer(w, id, "v1", 3)
	w.Done(setAddresses("1"))
	controltest.AwaitBalancer(w, id, "v1", 1)

	refused(model.CodeInvalidEntity)(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: w.NewImage(s, "bare", archivetest.Version)}))
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: controltest.ImageWithBalancer(w, s, "v2")}))
	controltest.AwaitBalancer(w, id, "v2", 1)
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.Audit()
}

// Disabling an add-on revokes its token. Its addresses stay leased while a node can use them.
func TestDisabledAddOn(t *testing.T) {
	t.Parallel()
	w, s, id := controltest.StartBalancer(t)
	secrets, err := clusters.Secrets.Get(w.Store, id)
	if err != nil {
		t.Fatal(err)
	}
	token := addon.Token{ClusterID: id, AddOn: "lb", Secret: secrets.Secrets[addon.TokenSecret("lb")].Token}.Encode()
	accepts := func(name, token string) bool {
		_, err := s.Clusters.AuthenticateAddOn(name, token)
		return err == nil
	}
	if !accepts("lb", token) || accepts("lb", token+"x") || accepts("other", token) || accepts("other", addon.Token{ClusterID: id, AddOn: "other"}.Encode()) {
		t.Error("got other results than wanted: only the add-on's own token must work")
	}

	var repaired atomic.Bool
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "SetFloating" && !repaired.Load() {
			return model.Errorf(model.CodeHypervisorError, "busy")
		}
		return nil
	})
	w.Done(s.AddOns.ChangeAddOns(t.Context(), id, model.AddOnChange{Disable: []string{"lb"}}))
	controltest.Await(w, store.Clusters, "the add-on to be removed", func() bool { return len(controltest.GetCluster(w, id).AddOns) == 0 })
	if got := controltest.GetCluster(w, id).RetiredAddresses; len(got) != 2 || accepts("lb", token) {
		t.Errorf("got retired addresses %v, token accepted: %t, want 2 and a revoked token", got, accepts("lb", token))
	}
	w.Audit()
	repaired.Store(true)
	controltest.Await(w, store.Clusters, "the addresses to be freed", func() bool { return len(controltest.GetCluster(w, id).RetiredAddresses) == 0 })
	w.Audit()
}
