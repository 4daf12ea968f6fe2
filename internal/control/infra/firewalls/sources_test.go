package firewalls_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// setUpFirewalls returns a world in which h1 and h3 can restrict sources, and h2 cannot.
func setUpFirewalls(t *testing.T) (*controltest.World, *controltest.Server) {
	t.Helper()
	w := controltest.New(t, nil)
	for _, name := range []string{"h1", "h3"} {
		facts := sim.DefaultFacts(512, 64*controltest.GiB, 1<<50)
		facts.RestrictsSources = true
		w.Fleet.AddHost(name, facts)
	}

	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "h1", "h2", "h3")
	return w, s
}

// enforced returns what a VM's host lets through.
func enforced(w *controltest.World, id string) string {
	v := controltest.GetVM(w, id)
	for _, spec := range w.Fleet.Host(v.Host).Specs() {
		if n := spec.Networks[0]; spec.ID == v.Instance() && n.Restricted {
			return fmt.Sprint(n.Sources)
		}
	}
	return "all"
}

func TestSourcesOfAVM(t *testing.T) {
	t.Parallel()
	w, s := setUpFirewalls(t)
	set := func(id, list string) (*model.Task, error) {
		return s.Firewalls.SetVMSources(t.Context(), id, model.AllowedSourcesSpec{AllowedSources: list})
	}

	open := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpecOn(w, "h2")))
	_, err := set(open, "none")
	_ = controltest.Refused(t, err, model.CodeUnsupported)

	spec := controltest.VMSpecOn(w, "h2")
	spec.Name, spec.AllowedSources = "closed", "10.1.0.0/16, VM:on-h2"
	if _, err := s.VMs.CreateVM(t.Context(), w.Project, spec); !strings.Contains(fmt.Sprint(err), "allowed sources") {
		t.Errorf("got %v for a host that cannot enforce them, want a refusal", err)
	}

	spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
	vm := w.Done(s.VMs.CreateVM(t.Context(), w.Project, spec))
	want := "[10.1.0.0/16 " + controltest.GetVM(w, open).Networks[0].IPAddress + "/32]"
	for _, bad := range []string{"vm:on-h9", "10.1.0.1/16"} {
		_, err = set(vm, bad)
		_ = controltest.Refused(t, err, model.CodeInvalidEntity)
	}
	if got := enforced(w, vm); got != want {
		t.Errorf("got the sources %s, want %s", got, want)
	}

	w.Done(s.VMs.DeleteVM(t.Context(), open))
	controltest.Await(w, store.VMs, "the deleted VM is no source", func() bool { return enforced(w, vm) == "[10.1.0.0/16]" })

	w.Done(s.Hosts.EnterMaintenance(t.Context(), w.Hosts[0]))
	if host, got := controltest.GetVM(w, vm).Host, enforced(w, vm); host != "h3" || got != "[10.1.0.0/16]" {
		t.Errorf("got the sources %s on %s after the move, want the same on h3", got, host)
	}

	w.Done(set(vm, ""))
	if got := enforced(w, vm); got != "all" {
		t.Errorf("got the sources %s, want all", got)
	}
}

func TestHostThatRefusesSourcesSaysSo(t *testing.T) {
	t.Parallel()
	w, s := setUpFirewalls(t)
	vm := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpecOn(w, "h1")))
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "SetSources" {
			return errors.New("no conntrack")
		}
		return nil
	})

	task := w.Finished(s.Firewalls.SetVMSources(t.Context(), vm, model.AllowedSourcesSpec{AllowedSources: "none"}))
	if condition := model.ConditionOf(controltest.GetVM(w, vm).Conditions, "SourcesRestricted"); task.State != model.TaskError || condition.Status != "False" {
		t.Errorf("got a task that is %s and the condition %+v, want both to show the failure", task.State, condition)
	}

	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	controltest.Await(w, store.VMs, "the host takes them later", func() bool {
		return enforced(w, vm) == "[]" && len(controltest.GetVM(w, vm).Conditions) == 0
	})
}

// rulesOf returns the firewall in the plan of each node of a cluster.
func rulesOf(w *controltest.World, clusterID string) (all []string) {
	vms, _, _ := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: clusterID})
	for _, v := range vms {
		p, err := nodes.Plans.Get(w.Store, v.ID)
		for i := 0; err == nil && i < len(p.Steps); i++ {
			if p.Steps[i].ID == firewall.Step {
				all = append(all, string(p.Steps[i].Command.Stdin))
			}
		}
	}
	return all
}

func TestSourcesOfAClusterFollowNames(t *testing.T) {
	t.Parallel()
	w, s := setUpFirewalls(t)
	spec := controltest.ClusterSpec("db", 1)
	spec.AllowedSources = "vm:on-h1"
	_, err := s.Clusters.CreateCluster(t.Context(), w.Project, spec)
	_ = controltest.Refused(t, err, model.CodeInvalidEntity)

	first := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpecOn(w, "h1")))
	db := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, spec))
	haveText := func(text string, want bool) func() bool {
		return func() bool {
			rules := rulesOf(w, db)
			return len(rules) == 2 && !slices.ContainsFunc(rules, func(r string) bool { return strings.Contains(r, text) != want })
		}
	}

	address := controltest.GetVM(w, first).Networks[0].IPAddress
	controltest.Await(w, nodes.Plans, "all nodes allow the VM", haveText(address+",", true))
	w.Done(s.VMs.DeleteVM(t.Context(), first))
	controltest.Await(w, nodes.Plans, "no node allows the deleted VM", haveText(address+",", false))

	var change model.ClusterUpdateSpec
	for _, c := range []struct {
		list, text string
		want       bool
	}{{"vm:on-h1 10.9.0.0/16", "10.9.0.0/16", true}, {"", "table inet pleiad-sources {", false}} {
		change.AllowedSources = &c.list
		w.Done(s.Clusters.UpdateCluster(t.Context(), db, change))
		if !haveText(c.text, c.want)() || !haveText("delete table inet pleiad-sources", true)() {
			t.Errorf("after the task for %q: got the rules %s", c.list, rulesOf(w, db))
		}
	}
}
