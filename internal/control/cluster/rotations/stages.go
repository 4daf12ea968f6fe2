package rotations

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// plan is what a request changes.
type plan struct {
	action   model.KeyAction
	states   model.KeyStates
	goals    map[string]model.KeyStage
	warnings []model.Error
}

func newPlan(cl *model.Cluster, offered []kind.Key, spec model.KeyRotationSpec, now int64) (plan, error) {
	p := plan{action: cmp.Or(spec.Action, model.KeyActionRotate), states: cl.Keys, goals: map[string]model.KeyStage{}}
	chosen, err := choose(cl, offered, spec.Keys)
	if err != nil {
		return p, err
	}

	isNamed := len(spec.Keys) > 0
	for _, key := range chosen {
		switch state := p.states.Of(key.Name); {
		case state.Open():
			p.aim(key)
		case p.action != model.KeyActionRotate && isNamed:
			return p, notOpen(cl, "the key "+key.Name)
		case p.action != model.KeyActionRotate:
		case key.Obstacle != nil && isNamed:
			return p, refusal(key, "cannot be rotated")
		case key.Obstacle != nil:
			p.warnings = append(p.warnings, *refusal(key, "stays as it is"))
		default:
			next := model.KeyState{Name: key.Name, Generation: state.Generation + 1, Stage: model.KeyTrusted, StartedTime: now}
			p.states = p.states.With(next)
			p.aim(key)
		}
	}

	if len(p.goals) > 0 {
		return p, nil
	}
	if len(p.warnings) > 0 {
		return p, refusal(chosen[0], "cannot be rotated")
	}
	return p, notOpen(cl, "any key")
}

// aim sets the goal of a key whose rotation is open. No key goes back.
func (p *plan) aim(key kind.Key) {
	goal := model.KeyUsed
	switch {
	case p.action == model.KeyActionDrop:
		goal = model.KeyDropped
	case p.action == model.KeyActionRotate && key.Announced:
		goal = model.KeyTrusted
	}

	if stage := p.states.Of(key.Name).Stage; goal.Before(stage) {
		goal = stage
	}
	p.goals[key.Name] = goal
}

func refusal(key kind.Key, predicate string) *model.Error {
	return model.Errorf(key.Obstacle.Code, "the key %s %s: %s", key.Name, predicate, key.Obstacle.Message).WithAction("%s", key.Obstacle.Action)
}

func notOpen(cl *model.Cluster, what string) error {
	return model.Errorf(model.CodeStateError, "cluster %s has no open rotation of %s", cl.Name, what).
		WithAction("see 'pleiad cluster key list %[1]s', or begin one with 'pleiad cluster key rotate %[1]s'", cl.Name)
}

// choose returns the keys with these names, or all.
func choose(cl *model.Cluster, offered []kind.Key, names []string) (chosen []kind.Key, _ error) {
	if len(offered) == 0 {
		return nil, model.Errorf(model.CodeUnsupported, "the image of cluster %s has no keys that can be rotated", cl.Name).
			WithAction("if a newer image has, run 'pleiad cluster upgrade %s --image-id IMAGE'; see /manual/use/keys on the server", cl.Name)
	}
	if len(names) == 0 {
		return offered, nil
	}

	var known []string
	for _, key := range offered {
		known = append(known, key.Name)
	}
	for _, given := range names {
		name, err := input.Keyword(given, known...)
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "keys: %v", err).WithAction("list them with 'pleiad cluster key list %s'", cl.Name)
		}
		chosen = append(chosen, offered[slices.Index(known, name)])
	}
	return chosen, nil
}

// obstacle returns why the keys of a cluster with a rotation cannot leave their stages yet, or "".
func obstacle(cl *model.Cluster) string {
	switch seen := cl.Rotation.Progress; {
	case seen.Pass != model.RotationPass(cl):
		return "waiting for the nodes"
	case seen.WaitsFor != "":
		return seen.WaitsFor
	case cl.TaskID != "": // it may be a restore, which brings back data of an earlier key
		return "waiting for task " + cl.TaskID
	case cl.Backup != nil: // it has recorded the keys that its data may need
		return "waiting for a backup"
	}
	return ""
}

// advance returns the states of a cluster's keys, with the progress that its nodes have confirmed.
func advance(cl *model.Cluster) model.KeyStates {
	if cl.Rotation == nil || obstacle(cl) != "" {
		return cl.Keys
	}

	states := slices.Clone(cl.Keys)
	for i, k := range states {
		states[i].Reached = true
		if k.Stage.Before(cl.Rotation.Goals[k.Name]) {
			states[i].Stage, states[i].Reached = k.Stage.Next(), false
		}
	}
	return states
}

var stageWork = []struct {
	stage model.KeyStage
	verb  string
}{{model.KeyTrusted, "trusting the new "}, {model.KeyUsed, "using the new "}, {model.KeyDropped, "dropping the old "}}

func progress(cl *model.Cluster) kind.Progress {
	if cl.Rotation == nil || cl.State == model.ClusterFatalError {
		return sidetask.Failed(model.Errorf(model.CodeConcurrentTask, "the rotation of cluster %s was interrupted", cl.Name).
			WithAction("see 'pleiad cluster key list %s'", cl.Name))
	}

	var work []string
	for _, w := range stageWork {
		if names := pendingAt(cl, w.stage); len(names) > 0 {
			work = append(work, w.verb+strings.Join(names, ", "))
		}
	}

	if len(work) == 0 {
		return kind.Progress{State: model.TaskCompleted, Message: "all nodes have the keys"}
	}
	return kind.Progress{State: model.TaskStarted, Message: strings.Join(work, "; ") + ": " + cmp.Or(obstacle(cl), "all nodes are done")}
}

// pendingAt returns the keys at a stage that the rotation has yet to confirm, or to move on.
func pendingAt(cl *model.Cluster, stage model.KeyStage) (names []string) {
	for _, k := range cl.Keys {
		if k.Stage == stage && (!k.Reached || stage.Before(cl.Rotation.Goals[k.Name])) {
			names = append(names, k.Name)
		}
	}
	return names
}
