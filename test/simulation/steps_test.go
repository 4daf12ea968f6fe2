package simulation

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// effect is what a step does in the model.
type effect func(n *node, s plan.Step) error

// verbOf returns the part of a step's id that does not name a node or a time.
func verbOf(s plan.Step) string {
	verb, _, _ := strings.Cut(s.ID, "/")
	return verb
}

// effectOf returns nil for a step that just succeeds.
func effectOf(s plan.Step) effect {
	switch verbOf(s) {
	case "init":
		return found
	case "join", "etcd", "joined":
		return join
	case "serve", "api", "dns", "recover", "confirm-settings", "restored", "copy-data", "rekeyed":
		return awaitService
	case "configure", "tokens", "nodes", "reach", "ready":
		return awaitPrimary
	case "drain":
		return drain
	case "demote", "member":
		return demote
	case "remove":
		return forget
	case "shed":
		return shed
	case "leave":
		return leave
	case "settings":
		return applySettings
	case "rekey":
		return rekey
	case "remedy":
		return remedy
	case "action":
		return switchOver
	case "save":
		return save
	case "load":
		return load
	case "rehearse":
		return awaitService
	case "convert":
		return convert
	case "revive":
		return revive
	}
	return nil
}

func (n *node) run(s plan.Step) error {
	do := effectOf(s)
	switch {
	case do == nil:
		return nil
	case n.w.held[verbOf(s)]:
		return errHeld
	}
	return do(n, s)
}

func (n *node) output(s plan.Step) string {
	if s.ID == "tokens" {
		return n.w.in.invitations[n.w.profile.name]
	}
	return ""
}

// subject returns the node that a leader's step is about.
func subject(w *world, s plan.Step) *node {
	for _, n := range slices.Backward(w.nodes) {
		if slices.Contains(s.Command.Env, "PLEIAD_VM="+n.vm.ID) {
			return n
		}
	}
	panic("simulation: step " + s.ID + " names no node")
}

// found keeps what the node's disk has. Nodes that found the cluster together elect one of them.
func found(n *node, _ plan.Step) error {
	n.w.dropVoters(func(o *node) bool { return o == n || o.deleted || o.vm.PowerOff || o.hasVanished() || !o.installed })
	n.w.voters = append(n.w.voters, n)
	n.installed, n.starting = true, true
	takeShare(n)
	return nil
}

func join(n *node, _ plan.Step) error {
	switch {
	case n.installed:
	case n.w.primary == nil:
		return errBlocked
	default:
		n.installed, n.starting, n.copying = true, true, true
		takeShare(n)
	}
	return nil
}

func awaitService(n *node, _ plan.Step) error {
	if !n.serves() {
		return errBlocked
	}

	n.proven = true
	return nil
}

func awaitPrimary(n *node, _ plan.Step) error {
	if n.w.primary == nil {
		return errBlocked
	}
	return nil
}

func drain(n *node, s plan.Step) error {
	w, subject := n.w, subject(n.w, s)
	if w.primary == nil {
		return errBlocked
	}

	checkDrain(w, subject)
	if w.app.pod == subject {
		w.app.deletePod()
	}
	if w.primary == subject && n.serves() {
		w.primary = n
	}
	return nil
}

// demote takes a vote without asking whether the others can do without it. That is Pleiad's job.
func demote(n *node, s plan.Step) error {
	subject := subject(n.w, s)
	if n.w.primary == nil {
		return errBlocked
	}

	subject.copying = false
	n.w.dropVoters(func(o *node) bool { return o == subject })
	return nil
}

func forget(n *node, s plan.Step) error {
	subject := subject(n.w, s)
	if n.w.primary == nil && !n.w.profile.keepsVotes {
		return errBlocked
	}

	forgetShare(subject, s)
	subject.installed = false
	n.w.dropVoters(func(o *node) bool { return o == subject })
	return nil
}

func leave(n *node, _ plan.Step) error {
	checkDrain(n.w, n)
	n.installed = false
	return nil
}

func applySettings(n *node, s plan.Step) error {
	if !strings.HasPrefix(s.Title, "Apply") || !n.installed {
		return nil
	}

	p := n.w.profile
	isBad := slices.ContainsFunc(s.Command.Env, func(v string) bool { return strings.HasSuffix(v, p.setting+"="+p.badValue()) })
	if p.restarts {
		n.starting, n.misconfigured = true, isBad
	}
	if isBad {
		return errors.New("the program refuses the value")
	}
	return nil
}

// remedy restarts the program. In Kubernetes that is the kubelet, whose containers keep running.
func remedy(n *node, s plan.Step) error {
	if strings.HasPrefix(s.Title, "Restart") && !n.w.profile.isKubernetes() {
		n.starting = true
	}
	if strings.HasPrefix(s.Title, "Register") && !n.isControl() {
		n.installed = true
	}
	return nil
}

func switchOver(n *node, s plan.Step) error {
	if !n.serves() {
		return errBlocked
	}

	if strings.HasSuffix(s.Title, "switchover") {
		n.w.primary = n
	} else {
		n.starting = true
	}
	return nil
}

func save(n *node, s plan.Step) error {
	if !n.serves() {
		return errBlocked
	}

	source := n
	if n.w.profile.sharded { // the parts together have the whole log
		source = n.w.primary
	}

	n.w.saved[s.Transfer.BackupID] = n.w.data[source.volume()]
	n.w.app.savedObjects[s.Transfer.BackupID] = n.w.app.objects
	return n.w.Backups.StreamBackup(context.Background(), n.vm.ID, s.Transfer.BackupID, strings.NewReader("data"))
}

// load replaces the data of a running cluster, or in Kubernetes that of a node that will found a new one.
func load(n *node, _ plan.Step) error {
	w, running := n.w, n.w.cluster().Restore
	switch {
	case running == nil, slices.Contains(running.Retired, n.vm.ID):
		return errBlocked
	case w.profile.isKubernetes():
		for _, o := range w.nodes {
			o.installed = o.installed || !o.isControl() && o.wanted && o.proven // the backup has its Node
		}
	case !n.serves():
		return errBlocked
	default:
		w.primary = n
	}

	w.acknowledged = w.extend(n, w.saved[running.BackupID])
	w.app.load(running.BackupID)
	return nil
}

// convert makes the node the primary first, so it has every write.
func convert(n *node, _ plan.Step) error {
	if !n.serves() {
		return errBlocked
	}

	w := n.w
	w.acknowledged = w.extend(n, w.data[w.primary.volume()])
	w.primary, w.acknowledged.converted = n, true
	return nil
}

func revive(n *node, _ plan.Step) error {
	w := n.w
	w.voters, n.copying = []*node{n}, false
	w.acknowledged = w.extend(n, w.data[n.volume()])
	return nil
}
