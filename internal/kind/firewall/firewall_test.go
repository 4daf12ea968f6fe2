package firewall

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestRunningNodesKeepTheirSetType(t *testing.T) {
	for told, want := range map[string]string{"": "typeof ip saddr", "typeof ip saddr": "typeof ip saddr", "type ipv4_addr": "type ipv4_addr"} {
		node := kind.Node{
			VM:    &model.VM{Networks: []model.VMNetwork{{IPAddress: "100.64.0.2", Filtered: true}}},
			Image: &model.NodeImage{Components: map[string]string{"debian": "trixie"}},
		}
		if told != "" {
			node.Plan = &plan.Plan{Steps: []plan.Step{{ID: Step, Command: &plan.Command{Stdin: []byte(told)}}}}
		}
		v := kind.View{Cluster: &model.Cluster{PodCIDR: "10.244.0.0/16"}, Nodes: []kind.Node{node}}
		_, nodes := nodestate.Of(nil, v)
		nodes[0].SetPlan(plan.Plan{Steps: []plan.Step{{ID: "work"}}})
		New(v, 8472).Protect(&nodes[0])
		if got := nodes[0].Plan.Steps[0].Command.Stdin; !strings.Contains(string(got), want) {
			t.Errorf("after a plan with %q: got the rules\n%s\nwant %q", told, got, want)
		}
	}
}

// test/e2e sends packets through the rules.
func TestProtect(t *testing.T) {
	work := plan.Step{ID: "work"}
	report := &plan.Report{Results: []plan.StepResult{{ID: work.ID, Hash: work.Hash(), State: plan.StepDone}}}
	v := kind.View{Cluster: &model.Cluster{PodCIDR: "10.244.0.0/16"}}
	for _, name := range []string{"5", "3", "2", "4"} {
		v.Nodes = append(v.Nodes, kind.Node{Report: report, VM: &model.VM{
			Meta: model.Meta{Name: name}, Deleting: name == "4", Networks: []model.VMNetwork{{IPAddress: "100.64.0." + name, Filtered: name == "2"}},
		}})
	}
	rules := New(v, 8472)
	if want := "{ 100.64.0.2-100.64.0.3, 100.64.0.5 }"; !strings.Contains(string(rules), want) {
		t.Errorf("got rules\n%s\nwant the nodes %s", rules, want)
	}
	_, nodes := nodestate.Of(nil, v)
	for i := range nodes {
		n := &nodes[i]
		n.SetPlan(plan.Plan{Steps: []plan.Step{work}})
		if rules.Protect(n); n.Planned("firewall") != (i == 0) || !n.AllDone() {
			t.Errorf("node %s: got %d steps, done %t; want a firewall only with a filter, and no waiting for it", n.Spec.Name, len(n.Plan.Steps), n.AllDone())
		}
	}
	report.Results = append(report.Results, plan.StepResult{ID: "firewall", Hash: nodes[0].Plan.Steps[0].Hash(), State: plan.StepFailed, Error: "no nft"})
	if nodes[0].FailedStep() == nil {
		t.Error("got no failed step, want the firewall")
	}
}
