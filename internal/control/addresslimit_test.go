package control_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func limitAddresses(w *controltest.World, s *controltest.Server, limit string) {
	w.T.Helper()
	w.Done(s.Tenancy.SetAddressLimit(w.T.Context(), w.Tenant, model.AddressLimitSpec{Limit: limit}))
}

func wantAddresses(w *controltest.World, s *controltest.Server, subnet string, want int) {
	w.T.Helper()
	uses, err := s.Tenancy.TenantAddresses(w.T.Context(), w.Tenant)
	i := slices.IndexFunc(uses, func(u model.AddressUse) bool { return u.SubnetID == subnet })
	if err != nil || i < 0 || uses[i].Used != want {
		w.T.Fatalf("got addresses %+v, %v; want %d in subnet %s", uses, err, want, subnet)
	}
}

func wantOverLimit(t *testing.T, err error, want string) {
	t.Helper()
	if !ledger.IsOverLimit(err) || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an exceeded address limit with %q", err, want)
	}
}

func TestNewTenantGetsHalfOfASharedSubnet(t *testing.T) {
	w, ctx := newRivals(t, "kvm"), t.Context()
	spec := controltest.ClusterSpec("big", 19)
	spec.SubnetID = w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.65.0.0/24", RangeStart: "100.65.0.11", RangeEnd: "100.65.0.50"}))
	const want = "tenant acme needs 21 addresses of the shared subnet small, limit is 20"
	if preview, err := w.s.Clusters.PreviewCluster(ctx, w.Project, spec); err != nil || !strings.Contains(fmt.Sprint(preview.Shortages), want) {
		t.Errorf("got shortages %v, %v; want %q", preview.Shortages, err, want)
	}
	before := w.Dump()
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, spec)
	wantOverLimit(t, err, want)
	controltest.Same(t, before, w.Dump())

	limitAddresses(w.World, w.s, "0")
	w.Done(w.createOn(w.rivalProject, w.Hosts[0], spec.SubnetID))
	own := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "own", TenantID: w.Tenant, HostID: w.Done(w.s.Hosts.CreateHost(ctx, controltest.HostSpec("spare"))), CIDR: "100.66.0.0/24"}))
	vm := controltest.VMSpec(w.World, "router")
	vm.Subnets = []string{own, own}
	w.Done(w.s.VMs.CreateVM(ctx, w.Project, vm))
	wantAddresses(w.World, w.s, own, 2)
	wantAddresses(w.World, w.s, spec.SubnetID, 0)

	w.Done(w.s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{AddressLimit: new(" 10 %")}))
	later := w.Done(w.s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "later"}))
	for id, want := range map[string]string{later: "10%", w.rivalTenant: "50%"} {
		if got := controltest.Fetch(w.World, store.Tenants, id); got.AddressLimit != want {
			t.Errorf("tenant %s: got limit %q, want %q", got.Name, got.AddressLimit, want)
		}
	}
}

func TestEveryAddressCountsOnce(t *testing.T) {
	t.Parallel()
	w, s, id := controltest.StartBalancer(t)
	ctx := t.Context()
	wantAddresses(w, s, w.Subnet, 5) // two nodes, the API and two load balancers
	limitAddresses(w, s, "6")
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "one")))

	const want = "limit is 6 (6 in use, 1 requested)"
	_, err := s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "two"))
	wantOverLimit(t, err, want)
	_, err = s.Clusters.ResizeCluster(ctx, id, controltest.Workers(2))
	wantOverLimit(t, err, want)
	_, err = s.AddOns.ChangeAddOns(ctx, id, model.AddOnChange{Values: model.AddOnValues{"lb": {"addresses": "3"}}})
	wantOverLimit(t, err, want)

	// An upgrade replaces every node, and needs no room under the limit.
	w.Done(s.Clusters.ChangeClusterVersion(ctx, id, model.ClusterChangeVersionOperation{NewImageID: controltest.ImageWithBalancer(w, s, "v2")}))
	wantAddresses(w, s, w.Subnet, 6)

	limitAddresses(w, s, "8")
	chosen := controltest.ClusterSpec("chosen", 1)
	chosen.EndpointIP = "100.64.9.9"
	_, err = s.Clusters.CreateCluster(ctx, w.Project, chosen)
	wantOverLimit(t, err, "limit is 8 (6 in use, 3 requested)")

	w.Done(s.VMs.DeleteVM(ctx, vm))
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	wantAddresses(w, s, w.Subnet, 0)
	w.Audit()
}

func TestVMHasOneAddressInASharedSubnet(t *testing.T) {
	w := newRivals(t, "kvm")
	limitAddresses(w.World, w.s, "none")
	_, err := w.createOn(w.Project, w.Hosts[0], w.Subnet, w.Subnet)
	_ = controltest.Refused(t, err, model.CodeInvalidEntity)
}

func TestAddressLimitHoldsAcrossServers(t *testing.T) {
	w := newRivals(t, "kvm")
	limitAddresses(w.World, w.s, "5")
	other := w.Run("other")
	defer func() { _ = other.Halt() }()
	var all sync.WaitGroup
	var granted atomic.Int32
	for i := range 20 {
		all.Go(func() {
			s := []*controltest.Server{w.s, other}[i%2]
			if _, err := s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w.World, "vm")); err == nil {
				granted.Add(1)
			}
		})
	}
	all.Wait()
	if got := granted.Load(); got != 5 {
		t.Errorf("got %d VMs, want 5", got)
	}
	wantAddresses(w.World, w.s, w.Subnet, 5)
}

func TestTenantOfAnEarlierReleaseHasNoAddressLimit(t *testing.T) {
	w, ctx := newRivals(t, "kvm"), t.Context()
	w.Done(w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	w.Done(w.createOn(w.rivalProject, w.Hosts[0]))
	w.Done(w.s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{AddressLimit: new("1")}))
	w.Update(func(tx *store.Tx) error {
		for _, l := range controltest.MustList(w.World, tx, ledger.Leases) {
			l.TenantID = ""
			if err := ledger.Leases.Put(tx, l); err != nil {
				return err
			}
		}
		old := *controltest.Fetch(w.World, store.Tenants, w.Tenant)
		old.AddressLimit = ""
		return store.Tenants.Put(tx, &old)
	})
	w.Done(w.createOn(w.Project, w.Hosts[0]))
	limitAddresses(w.World, w.s, "4")
	_, err := w.createOn(w.Project, w.Hosts[0])
	wantOverLimit(t, err, "4 in use")
}

func TestClaimTakesAddressesAndCreator(t *testing.T) {
	w, ctx := newWarmWorld(t, 1), tasks.RequestedBy(t.Context(), "carl")
	wantAddresses(w.World, w.s, w.Subnet, 0)
	limitAddresses(w.World, w.s, "2")
	_, err := w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1))
	wantOverLimit(t, err, "3 requested")
	limitAddresses(w.World, w.s, "3")
	cl := controltest.Fetch(w.World, store.Clusters, w.Done(w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1))))
	if cl.WarmName == "" || cl.Creator != "carl" {
		t.Errorf("got warm name %q and creator %q, want a warm cluster of carl", cl.WarmName, cl.Creator)
	}
	if next := w.awaitFilled(1)[0]; next.Creator != "" {
		t.Errorf("got creator %q of a cluster in the pool, want none", next.Creator)
	}
	wantAddresses(w.World, w.s, w.Subnet, 3)
	w.Audit()
}
