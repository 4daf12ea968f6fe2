package hosts_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// managedWorld returns a world whose manager has the clusters east and west. Nothing runs in the
// background, so tests can change the manager at any time.
func managedWorld(t *testing.T) (*controltest.World, *controltest.Stepper) {
	w := controltest.New(t, nil)
	w.Manager.Fingerprint, w.Manager.Password = "aa", "secret"
	for _, name := range []string{"east", "west"} {
		facts := sim.DefaultFacts(8, 64*controltest.GiB, 100*controltest.GiB)
		facts.Datastores = append(facts.Datastores, model.HostDatastore{Name: "full", Capacity: controltest.GiB})
		w.Fleet.AddHost(name, facts)
	}
	return w, w.Step()
}

func managedSpec(cluster string) model.HostCreateSpec {
	return model.HostCreateSpec{
		Driver: "managed", Address: "sim://manager", Fingerprint: "AA", Username: "pleiad", Password: "secret",
		UsageTags: []string{model.UsageCloud}, Metadata: map[string]string{"cluster": cluster, "DATASTORES": "Photon's", "rack": "7"},
	}
}

// registerHost creates a host and runs its registration.
func registerHost(s *controltest.Stepper, spec model.HostCreateSpec) (*model.Task, error) {
	task, err := s.Hosts.CreateHost(context.Background(), spec)
	if err == nil {
		s.Check(task.Entity.ID)
	}
	return task, err
}

// checkedHost returns a host after a health check.
func checkedHost(w *controltest.World, s *controltest.Stepper, id string) *model.Host {
	w.T.Helper()
	s.Check(id)
	h, err := store.Hosts.Get(w.Store, id)
	if err != nil {
		w.T.Fatal(err)
	}
	return h
}

// expectFindings checks that a report has findings that contain these texts.
func expectFindings(t *testing.T, report model.HostReport, err error, want ...string) {
	t.Helper()
	got := fmt.Sprint(report.Findings)
	for _, text := range want {
		if err != nil || !strings.Contains(got, text) {
			t.Errorf("got findings %s, %v; want %q", got, err, text)
		}
	}
}

func TestHostsAtOneAddress(t *testing.T) {
	t.Parallel()
	w, s := managedWorld(t)
	w.Done(registerHost(s, managedSpec("east")))
	before := w.Dump()
	for _, c := range []struct {
		want   string
		change func(*model.HostCreateSpec)
	}{
		{"DuplicateHost", func(h *model.HostCreateSpec) { h.Metadata["cluster"] = "east" }},
		{"registered as sim://manager (cluster=east)", func(h *model.HostCreateSpec) { h.Address, h.Metadata["cluster"] = "sim://alias", "east" }},
		{"must start with sim://", func(h *model.HostCreateSpec) { h.Address = "manager" }},
		{`did you mean "datastore"`, func(h *model.HostCreateSpec) { h.Metadata["datsatore"] = "a" }},
		{"with --fingerprint aa", func(h *model.HostCreateSpec) { h.Fingerprint = "" }},
		{"does not support isolation", func(h *model.HostCreateSpec) { h.Metadata["isolation"] = "vm" }},
		{"behind the server's", func(*model.HostCreateSpec) { w.Manager.Report.Time = w.Clock.Now().Add(-time.Hour).UnixMilli() }},
		{"HostCheckFailed: the account is read-only", func(*model.HostCreateSpec) {
			w.Manager.Report.Findings = []model.Finding{{Severity: model.SeverityError, Message: "the account is read-only"}}
		}},
	} {
		spec := managedSpec("west")
		c.change(&spec)
		task, err := registerHost(s, spec)
		if err == nil {
			err = new(controltest.FailedStep(t, w.Finished(task, nil)))
		}
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
		controltest.Same(t, before, w.Dump())
		w.Manager.Report = model.HostReport{}
	}
	w.Done(registerHost(s, managedSpec("west")))
}

func TestRenewedHostCertificate(t *testing.T) {
	t.Parallel()
	w, s := managedWorld(t)
	ids := []string{w.Done(registerHost(s, managedSpec("east"))), w.Done(registerHost(s, managedSpec("west")))}
	w.Manager.Fingerprint = "bb"
	s.Sessions.Close()
	for _, id := range ids {
		if h := checkedHost(w, s, id); h.Answers() || h.Fingerprint != "aa" || h.PresentedFingerprint != "bb" {
			t.Errorf("got %+v, want an unreachable host that presents bb instead of aa", h)
		}
	}
	report, err := s.Hosts.CheckHost(t.Context(), ids[0])
	expectFindings(t, report, err, "connection ERROR", "host update "+ids[0]+" --fingerprint bb")
	w.Clock.Advance(vms.StrandedAfter)
	if s.Clusters.VMs.IsStranded(&model.VM{State: model.VMCreating, HostID: ids[0]}) {
		t.Error("got a stranded node, want it to wait for its host")
	}
	w.Done(s.Hosts.UpdateHost(t.Context(), ids[0], model.HostUpdateSpec{Fingerprint: "BB"}))
	for _, id := range ids {
		if h := checkedHost(w, s, id); !h.Answers() || h.Fingerprint != "bb" || h.PresentedFingerprint != "" {
			t.Errorf("got %+v, want a reachable host with fingerprint bb", h)
		}
	}
}

func TestRejectedPasswordIsNotRepeated(t *testing.T) {
	t.Parallel()
	w, s := managedWorld(t)
	ids := []string{w.Done(registerHost(s, managedSpec("east"))), w.Done(registerHost(s, managedSpec("west")))}
	w.Manager.Password = "new"
	s.Sessions.Close()
	for want := int32(1); want <= 2; want++ {
		w.Clock.Advance(hosts.LoginInterval)
		for _, id := range slices.Repeat(ids, 3) {
			s.Check(id)
		}
		if got := w.Manager.Rejected.Load(); got != want {
			t.Errorf("got %d failed logins, want %d", got, want)
		}
	}
	w.Done(w.Controller("other").Hosts.UpdateHost(t.Context(), ids[0], model.HostUpdateSpec{Password: "new"}))
	for _, id := range ids {
		if h := checkedHost(w, s, id); !h.Answers() {
			t.Errorf("host %s: got %v, want it to use the new password", h.Title(), h.Unreachable())
		}
	}
}

// Another replica changes the settings, so the session of the host's owner becomes stale.
func TestUpdateHostSettings(t *testing.T) {
	t.Parallel()
	w, s := managedWorld(t)
	id := w.Done(registerHost(s, managedSpec("east")))
	w.Update(func(tx *store.Tx) error {
		return s.Ledger.TakeCapacity(tx, []placement.Placement{{HostID: id, Datastore: "default", Resources: model.Capacity{Disk: 1}}})
	})
	other := w.Controller("other").Hosts
	for _, refused := range []map[string]string{{"cluster": "west"}, {"datastores": "default"}, {"datastore": "full"}} {
		_, err := other.UpdateHost(t.Context(), id, model.HostUpdateSpec{Metadata: refused})
		controltest.Refused(t, err, model.CodeInvalidEntity)
	}
	w.Done(other.UpdateHost(t.Context(), id, model.HostUpdateSpec{Metadata: map[string]string{"datastore": "default", "rack": ""}}))
	if h := checkedHost(w, s, id); len(h.Facts.Datastores) != 1 || len(h.Metadata) != 3 || len(controltest.ListDatastores(w)) != 1 {
		t.Errorf("got %+v, want one datastore and no rack", h)
	}
	w.Done(other.UpdateHost(t.Context(), id, model.HostUpdateSpec{Metadata: map[string]string{"cluster": "/moved/east"}}))
	if got, want := checkedHost(w, s, id).Scope, "cluster=/moved/east"; got != want {
		t.Errorf("got scope %q, want %q", got, want)
	}
}

func TestHostCheck(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := t.Context()
	spec := controltest.VMSpec(w, "a")
	spec.Subnets = []string{w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "tiny", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.65.0.0/24", RangeStart: "100.65.0.9", RangeEnd: "100.65.0.9"}))}
	w.Done(s.VMs.CreateVM(ctx, w.Project, spec))
	w.Stop()
	report, err := s.Hosts.CheckHost(ctx, w.Hosts[0]) // its driver has no Inspector
	expectFindings(t, report, err, "space OK", "OK subnet net", "WARNING subnet tiny has no free addresses", "images OK")

	w.Update(func(tx *store.Tx) error {
		img := controltest.MustList(w, tx, store.Images)[0]
		img.Hosts[w.Hosts[0]] = model.ImageCopy{State: model.StateError, Error: model.Errorf(model.CodeUnsupported, "it has no agent")}
		return store.Images.Put(tx, img)
	})
	report, err = s.Hosts.CheckHost(ctx, w.Hosts[0])
	expectFindings(t, report, err, "images ERROR", "it has no agent")

	facts := sim.DefaultFacts(1, controltest.GiB, controltest.GiB)
	facts.Networks, facts.ImageFormats = nil, []string{"tape"}
	w.Fleet.AddHost("east", facts)
	w.Manager.Fingerprint, w.Manager.Password = "aa", "secret"
	w.Manager.Report.Time = w.Clock.Now().Add(5 * time.Minute).UnixMilli()
	before := w.Dump()
	report, err = s.Hosts.CheckNewHost(ctx, managedSpec("east"))
	expectFindings(t, report, err, "clock WARNING", "ahead of", "ignores DATASTORES, rack", "space WARNING", "needs network vmnet", "images WARNING", "as tape")
	controltest.Same(t, before, w.Dump())
}
