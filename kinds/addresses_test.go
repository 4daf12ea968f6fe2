package kinds

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
)

// lateAddresses also decides as if the host of each new VM had not assigned its address yet.
type lateAddresses struct {
	*declared.Kind
	t *testing.T
}

func (k lateAddresses) Decide(v kind.View) kind.Decision {
	for i, n := range v.Nodes {
		if n.VM.State != model.VMCreating || n.Plan != nil {
			continue
		}
		early, vm := v, *n.VM
		vm.Networks = []model.VMNetwork{{HostAssigned: true}}
		early.Nodes = slices.Clone(v.Nodes)
		early.Nodes[i].VM = &vm
		k.check(early, &vm)
	}
	return k.Kind.Decide(v)
}

func (k lateAddresses) check(v kind.View, late *model.VM) {
	d := k.Kind.Decide(v)
	if _, planned := d.Apply[late.ID]; planned || d.Failed != nil {
		k.t.Errorf("%s has no address: got a plan %t and the failure %v, want neither", late.Name, planned, d.Failed)
	}
	if v.Cluster.State == model.ClusterCreating && len(d.Apply) > 0 {
		k.t.Errorf("%s has no address: got %d plans, want the founding to wait for it", late.Name, len(d.Apply))
	}
	text, _ := json.Marshal(d)
	for _, p := range d.Apply {
		for _, step := range p.Steps {
			for _, f := range step.Files {
				text = append(text, f.Content...)
			}
		}
	}
	if strings.Contains(string(text), netip.Addr{}.String()) {
		k.t.Errorf("%s has no address: got an invalid one in a plan or a certificate", late.Name)
	}
}

func TestKindsWaitForAssignedAddresses(t *testing.T) {
	for _, name := range []string{"cassandra", "hadoop", "kafka", "mongodb", "nomad", "postgresql", "spark", "swarm", "valkey"} {
		k, err := Load(Folder(name))
		if err != nil {
			t.Fatal(err)
		}
		rehearsal := simulation.Rehearsal{Kind: lateAddresses{k, t}, Invitation: k.SampleInvitation(), StartsOver: k.StartsOver}
		for stage, err := range rehearsal.Stages() {
			if err != nil {
				t.Errorf("%s, stage %q: %v", name, stage.Name, err)
			}
		}
	}
}
