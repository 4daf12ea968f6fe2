package hosts_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Deletions finish even if a host rejects the credentials or a VM was removed manually. The remaining
// VMs and image copies are removed once the credentials work again.
func TestDeleteWithWrongCredentials(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	ctx := context.Background()
	img := w.Done(s.Images.CreateImage(ctx, "second", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 3)))
	vms := controltest.ListNodes(w, id)
	w.Fleet.Host(vms[0].Host).Remove(vms[0].ID)
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Host == "h1" && m == sim.Before {
			return model.Errorf(model.CodeHostUnauthorized, "host h1 refuses us").WithAction("trust the certificate again")
		}
		return nil
	})
	w.Stop()
	stepper := w.Step()
	stepper.Serve()
	task, err := stepper.Clusters.DeleteCluster(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Hosts, "h1 to be marked unreachable", func() bool {
		h, err := store.Hosts.Get(w.Store, w.Hosts[0])
		return err == nil && !h.Answers()
	})
	controltest.Await(w, store.VMs, "the VM deletions on h1 to fail as unauthorized", func() bool {
		left := controltest.ListNodes(w, id)
		return len(left) > 0 && !slices.ContainsFunc(left, func(v *model.VM) bool {
			return v.Host != "h1" || model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Reason != string(model.CodeHostUnauthorized)
		})
	})
	w.Clock.Advance(hosts.OrphanAfter)
	w.Done(task, nil)
	if len(controltest.ListOrphans(w)) == 0 {
		t.Error("got no orphans, want the VMs on h1")
	}
	w.Done(stepper.Images.DeleteImage(ctx, img))

	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	stepper.Wake(hosts.Noun, w.Hosts[0])
	controltest.Await(w, store.Orphans, "the orphans to be removed", func() bool { return len(controltest.ListOrphans(w)) == 0 })
	controltest.Await(w, store.Images, "the image record to be removed", func() bool {
		_, err := store.Images.Get(w.Store, img)
		return errors.Is(err, store.ErrNotFound)
	})
	if slices.Contains(w.Fleet.Host("h1").Images(), img) {
		t.Error("the image is still on the host")
	}
	w.AuditHosts()
	delete(before, "images/"+img)
	controltest.Same(t, before, w.Dump())
}

// After a host's password changes, updating the credentials makes it reachable again. Wrong
// credentials are rejected.
func TestHostWithNewPassword(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	ctx := context.Background()
	id := w.Hosts[0]
	w.Fleet.Host("h1").SetPassword("new")
	w.Stop() // an open session would keep working
	s = w.Start()
	controltest.Await(w, store.Hosts, "the host to be marked unreachable", func() bool {
		h, err := store.Hosts.Get(w.Store, id)
		return err == nil && !h.Answers()
	})
	_, err := s.Hosts.UpdateHost(ctx, id, model.HostUpdateSpec{Password: "old"})
	controltest.Refused(t, err, model.CodeHostUnauthorized)
	_, err = s.Hosts.UpdateHost(ctx, id, model.HostUpdateSpec{Password: "new", Fingerprint: "00"})
	controltest.Refused(t, err, model.CodeHostCertificate)
	w.Done(s.Hosts.UpdateHost(ctx, id, model.HostUpdateSpec{Password: "new"}))
	controltest.Await(w, store.Hosts, "the host to be reachable", func() bool {
		h, err := store.Hosts.Get(w.Store, id)
		return err == nil && h.Answers()
	})
	w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
}
