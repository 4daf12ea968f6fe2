package trials

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// retryFor is how long a host may keep refusing a VM or a disk. Clusters wait longer, but nobody watches them.
	retryFor = time.Minute
	// silenceLimit is how long a node that has reported may be silent.
	silenceLimit = 2 * time.Minute
	// commandLimit is how long a node may take for a command, with its attempts.
	commandLimit = 10 * time.Minute
	// attempts is how often a command may fail.
	attempts = 2
)

// encoded matches Base64, in which user data has the node's token. cloud-init can print that on the console.
var encoded = regexp.MustCompile(`[A-Za-z0-9+/]{80,}=*`)

func (p *pass) copyImage(ctx context.Context) (outcome, error) {
	img, err := store.Lookup(p.Store, store.Images, p.trial.ImageID, model.CodeImageNotFound)
	if err != nil {
		return outcome{}, err
	}

	if err := p.record(ctx, step{name: model.StepTrialImage}, waiting("")); err != nil {
		return outcome{}, err
	}
	if err := p.VMs.Images.Ensure(ctx, p.w, img.ID, p.host); err != nil {
		return failed(p.Explain(err)), nil
	}

	return passed("the host has image " + img.Name), nil
}

func (p *pass) startNode(ctx context.Context) (outcome, error) {
	switch v := p.node; {
	case v == nil:
		return waiting(""), p.addNode(ctx)
	case v.Error != nil:
		return failed(v.Error), nil
	case v.State == model.VMStarted:
		return passed(fmt.Sprintf("node %s has the address %s on network %s", v.Name, v.Networks[0].IPAddress, v.Networks[0].Network)), nil
	default:
		return p.awaitHost(model.ConditionOf(v.Conditions, vms.ConditionCreated)), nil
	}
}

func (p *pass) addNode(ctx context.Context) error {
	project, err := store.Projects.Get(p.Store, p.trial.ID)
	if err != nil {
		return err
	}
	order, err := p.trial.order(p.Core, project, p.host)
	if err != nil {
		return err
	}

	return order.Add(ctx, p.w, func(tx *store.Tx, v *model.VM) error {
		err := p.change(tx, func(t *trial) { t.NodeID, t.Floating = v.ID, strings.Join(v.Networks[0].Floating, "") })
		if err != nil {
			return err
		}

		return nodes.Plans.Put(tx, &plan.Plan{NodeID: v.ID, Steps: []plan.Step{nodes.BootStep}})
	})
}

// awaitHost waits for a VM or a disk. created is its condition that says why the host's last attempt has failed.
func (p *pass) awaitHost(created model.Condition) outcome {
	switch {
	case created.Status != "False":
		return waiting("")
	case p.Now()-created.Time < retryFor.Milliseconds():
		return waiting("the host has refused it; trying again")
	}

	advice := "see the host's own log, and 'pleiad host check " + p.host.Title() + "'"
	if created.Action != "" {
		advice = created.Action
	}

	return failed(model.Errorf(model.Code(created.Reason), "%s", created.Message).WithAction("%s", advice))
}

func (p *pass) hearNode(ctx context.Context) (outcome, error) {
	if _, err := nodes.Reports.Get(p.Store, p.node.ID); errors.Is(err, store.ErrNotFound) {
		if p.age < nodestate.BootTime(p.host.Facts.BootsSlowly) {
			return waiting("the node is booting"), nil
		}
		return failed(p.explainSilence(ctx)), nil
	}

	if result, err := p.run(ctx, nodes.BootStep); result == nil {
		return waiting("the node has registered, and starts its services"), err
	}

	return passed("the node has registered, and its system has started"), nil
}

// explainSilence adds the end of the console, because a node that has never reported has no other log.
func (p *pass) explainSilence(ctx context.Context) *model.Error {
	network := p.node.Networks[0]
	servers := strings.Join(p.URLs(p.node.ID), " or ")
	cause := model.Errorf(model.CodeNodeNotReporting, "the node was started %.0f minutes ago, and has not reported", p.age.Minutes()).
		WithAction("check that it boots, and that %s on network %s can reach %s through the gateway %s and your firewalls; "+
			"the server's setting advertise has that address", network.IPAddress, network.Network, servers, network.Gateway)

	ctx, cancel := context.WithTimeout(ctx, hosts.Timeout)
	defer cancel()

	var tail string
	err := p.VMs.Sessions.Do(ctx, p.host.ID, func(d hypervisor.Driver) (err error) {
		tail, err = d.ConsoleTail(ctx, p.node.Instance(), clusters.ConsoleTail)
		return err
	})
	if err != nil { // not every host has consoles
		return cause
	}

	return cause.With("log", encoded.ReplaceAllString(strings.ToValidUTF8(tail, ""), mask.Mark))
}

// run makes some steps the node's plan. It returns the result of the last one, or nil while they run. If they
// fail, its error is for users.
func (p *pass) run(ctx context.Context, todo ...plan.Step) (*plan.StepResult, error) {
	wanted := plan.Plan{NodeID: p.node.ID, Steps: todo}
	if told, err := nodes.Plans.Get(p.Store, p.node.ID); err != nil || told.Hash() != wanted.Hash() {
		return nil, p.w.Update(ctx, func(tx *store.Tx) error {
			if _, err := store.VMs.Get(tx, p.node.ID); err != nil {
				return err
			}
			return nodes.Plans.Put(tx, &wanted)
		})
	}

	report, err := nodes.Reports.Get(p.Store, p.node.ID)
	if err != nil {
		return nil, err
	}

	failure := report.Failure(p.node.Name, wanted)
	switch {
	case report.AllDone(wanted):
		return report.Result(todo[len(todo)-1].ID), nil
	case failure != nil && report.Result(failure.Data["step"]).Attempts >= attempts:
		return nil, failure
	case p.Tracker.Silent(p.node.ID, p.Now()) > silenceLimit.Milliseconds():
		return nil, model.Errorf(model.CodeNodeNotReporting, "node %s has stopped reporting", p.node.Name).
			WithAction("check that no other machine has its address %s, and that the host has enough memory", p.node.Networks[0].IPAddress)
	case p.age > nodestate.BootTime(p.host.Facts.BootsSlowly)+commandLimit:
		return nil, model.Errorf(model.CodeNodeStepFailed, "node %s has not finished after %.0f minutes", p.node.Name, p.age.Minutes()).
			WithAction("check the load of the host and of its storage")
	}

	return nil, nil
}
