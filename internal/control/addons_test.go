package control_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// imageWithBalancer uploads an image whose default add-on "lb" has two addresses.
func imageWithBalancer(w *controltest.World, s *controltest.Server, version string) string {
	file := archivetest.KubernetesIn(w.T, archivetest.Version, archive.LXDSquashfs, []byte(version), model.AddOn{
		Name: "lb", Version: version, Description: "d", Default: true, Token: true,
		Values: []model.AddOnValue{{Name: "addresses", Type: "integer", Description: "d", Default: "2", Maximum: 9}},
	})
	return w.Done(s.Images.CreateImage(context.Background(), version, "EAGER", bytes.NewReader(file)))
}

// startBalancer creates a cluster with the add-on "lb" in a project with a quota of three addresses.
func startBalancer(t *testing.T) (w *controltest.World, s *controltest.Server, cluster string) {
	w = controltest.New(t, nil)
	s = w.Start()
	w.SetUp(s, append(controltest.Memory(40), model.QuotaLineItem{Key: "floating-ip", Value: 3, Unit: model.UnitCount}), "h1")
	spec := controltest.ClusterSpec("demo", 1)
	spec.ImageID = imageWithBalancer(w, s, "v1")
	cluster = w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, spec))
	awaitBalancer(w, cluster, "v1", 2)
	return w, s, cluster
}

func awaitBalancer(w *controltest.World, id, version string, addresses int) {
	w.T.Helper()
	controltest.Await(w, store.VMs, "the workers' filters to pass the addresses", func() bool {
		want := getCluster(w, id).AddOnAddresses()
		return len(want) == addresses && !slices.ContainsFunc(listNodes(w, id), func(v *model.VM) bool {
			return v.Pool != "" && !slices.Equal(v.Networks[0].Floating, want)
		})
	})
	controltest.Await(w, store.Clusters, "the add-on to be available", func() bool {
		cl := getCluster(w, id)
		return cl.AddOns[0].Health.Status == "True" && cl.AddOns[0].Version == version && len(cl.RetiredAddresses) == 0
	})
	w.Audit()
}

func TestAddOnLifecycle(t *testing.T) {
	t.Parallel()
	w, s, id := startBalancer(t)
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
	second.ImageID = getCluster(w, id).ImageID
	refused(model.CodeQuotaError)(s.Clusters.CreateCluster(ctx, w.Project, second))
	refused(model.CodeQuotaError)(setAddresses("4"))
	w.Done(setAddresses("3"))
	awaitBalancer(w, id, "v1", 3)
	w.Done(setAddresses("1"))
	awaitBalancer(w, id, "v1", 1)

	refused(model.CodeInvalidEntity)(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: w.NewImage(s, "bare", archivetest.Version)}))
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: imageWithBalancer(w, s, "v2")}))
	awaitBalancer(w, id, "v2", 1)
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.Audit()
}

// Disabling an add-on revokes its token. Its addresses stay leased while a node can use them.
func TestDisabledAddOn(t *testing.T) {
	t.Parallel()
	w, s, id := startBalancer(t)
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
	controltest.Await(w, store.Clusters, "the add-on to be removed", func() bool { return len(getCluster(w, id).AddOns) == 0 })
	if got := getCluster(w, id).RetiredAddresses; len(got) != 2 || accepts("lb", token) {
		t.Errorf("got retired addresses %v, token accepted: %t, want 2 and a revoked token", got, accepts("lb", token))
	}
	w.Audit()
	repaired.Store(true)
	controltest.Await(w, store.Clusters, "the addresses to be freed", func() bool { return len(getCluster(w, id).RetiredAddresses) == 0 })
	w.Audit()
}
