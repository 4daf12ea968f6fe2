package declared

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A rotation changes a node's files, which its role's reload or restart applies as any others. The script rekey
// then does what these leave undone, on one node at a time. Each secret is a key of its own.

// rotationAnnounced is the value of secretSpec.Rotation for a key that clients need before the cluster uses it.
const rotationAnnounced = "announced"

const (
	stepRekey   = "rekey"
	stepRekeyed = "rekeyed"
)

var _ kind.Rotator = (*Kind)(nil)

func keyOf(secret string) string { return secret }

// Keys returns the secrets that the kinds of all nodes can rotate.
func (k *Kind) Keys(v kind.View) (all []kind.Key) {
	for _, name := range slices.Sorted(maps.Keys(k.spec.Secrets)) {
		secret := k.spec.Secrets[name]
		cannot := func(n kind.Node) bool { return n.Image != nil && k.kindOf(n.Image).spec.Secrets[name].Rotation == "" }
		if secret.Rotation == "" || slices.ContainsFunc(v.Nodes, cannot) {
			continue
		}

		key := kind.Key{Name: name, Description: cmp.Or(secret.Description, "a "+secret.Type), Announced: secret.Rotation == rotationAnnounced}
		if name == secretCA {
			key.CA = name
		}
		all = append(all, key)
	}
	return all
}

// rekey extends the plans of the nodes, which must have their files.
func (p *planner) rekey(d *kind.Decision) {
	if len(p.View.Cluster.Keys) == 0 {
		return
	}

	hasScript := func(n *node) bool { return p.roleOf(n).Rekey != nil }
	isWorker := func(n *node) bool { return n.Spec.Pool != "" && n.Spec.Pool != model.ServiceGroup }
	round := lifecycle.Round{
		Version: p.View.Cluster.Keys.Version(), Steps: []string{stepRekey, stepRekeyed},
		Started: mayHaveStarted, Prepared: func(n *node) bool { return hasPresentFiles(p, n) }, Work: p.rekeySteps,
	}

	k := lifecycle.NewRekeying(p.Cluster)

	// Where software accepts only one key, a worker cannot serve with the new one before its control plane has it.
	round.Nodes, round.Interrupts = p.Wanted.Where(func(n *node) bool { return hasScript(n) && !isWorker(n) }), true
	k.Run(round)
	round.Nodes = p.Wanted.Where(func(n *node) bool { return hasScript(n) && isWorker(n) })
	k.Run(round)
	round.Nodes, round.Interrupts = p.Wanted.Where(func(n *node) bool { return !hasScript(n) }), false
	k.Run(round)

	if n := p.Wanted.First(func(n *node) bool { return !p.roleOf(n).rotates(p.View.Cluster.Keys) }); n != nil {
		k.Await("waiting for an upgrade, because the image of " + n.Spec.Name + " cannot rotate these keys")
	}
	k.Report(d)
}

// hasPresentFiles is false for a node that keeps its earlier files until it may restart.
func hasPresentFiles(p *planner, n *node) bool {
	planned := p.updates[n].files
	return len(planned) == 0 || nodestate.SameWork(planned[0], filesStep(p.cluster, n, p.scopeOf(n)))
}

func (p *planner) rekeySteps(n *node) []plan.Step {
	r, in := p.roleOf(n), p.scopeOf(n)
	step := r.Rekey.step(in, stepRekey, "Apply the keys")
	if r.Rekey == nil {
		return []plan.Step{step}
	}

	keys, had := p.View.Cluster.Keys, strings.Split(nodestate.Variable(n.Told(stepRekey), lifecycle.KeysVariable), ",")
	for _, key := range keys {
		if !slices.Contains(had, keys.Version(key.Name)) {
			step.Command.Argv = append(step.Command.Argv, key.Name+":"+string(key.Stage))
		}
	}
	return []plan.Step{step, r.servesAgain(in, stepRekeyed, lifecycle.KeysVariable+"="+keys.Version())}
}

// rotates reports whether a role's kind has a way to rotate all keys whose rotation is open.
func (r *role) rotates(keys model.KeyStates) bool {
	return !slices.ContainsFunc(keys, func(key model.KeyState) bool {
		secret, declared := r.kind.spec.Secrets[key.Name]
		return key.Open() && declared && secret.Rotation == ""
	})
}
