package declared

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps that a node does for itself.
const (
	stepFiles   = "files"
	stepOnce    = "once" // followed by a file's path
	stepPrepare = "prepare"
	stepInit    = "init"
	stepJoin    = "join"
	stepServe   = "serve"
	stepLeave   = "leave"
)

//go:embed scripts/once.sh
var onceScript string

func (f fileSpec) source() string { return cmp.Or(f.Template, f.Text) }

// files renders either the files that are written once, or the others.
func (r *role) files(in scope, once bool) (files []plan.File) {
	for _, path := range slices.Sorted(maps.Keys(r.Files)) {
		f := r.Files[path]
		if f.Once != once || !in.holds(f.When) {
			continue
		}
		content, private := in.renderFile(f.source())
		mode := "0644"
		if private {
			mode = "0600"
		}
		files = append(files, plan.File{Path: path, Mode: cmp.Or(f.Mode, mode), Owner: f.Owner, Content: []byte(content)})
	}
	return files
}

// onceSteps write the files that the software takes over. A file on a data disk may exist already.
func onceSteps(n *node, r *role, in scope) (steps []plan.Step) {
	for _, f := range r.files(in, true) {
		steps = append(steps, n.Once(plan.Step{ID: stepOnce + f.Path, Title: "Write " + f.Path, Command: &plan.Command{
			Argv: shell(onceScript, f.Path, f.Mode, cmp.Or(f.Owner, "root")), Stdin: f.Content, Creates: f.Path}}))
	}
	return steps
}

// services returns the services that a node runs.
func (r *role) services(in scope) []serviceSpec {
	return slices.DeleteFunc(slices.Clone(r.Services), func(s serviceSpec) bool { return !in.holds(s.When) })
}

func (r *role) units(in scope) (units []string) {
	for _, s := range r.services(in) {
		units = append(units, unitName(s.Unit))
	}
	return units
}

// startSteps start either the early services, or the others.
func startSteps(n *node, r *role, in scope, early bool) (steps []plan.Step) {
	for _, s := range r.services(in) {
		if s.Early != early {
			continue
		}
		unit := unitName(s.Unit)
		step := plan.Step{ID: "start/" + unit, Title: cmp.Or(s.Title, "Start "+unit), LogUnits: in.logs,
			Service: &plan.Service{Unit: unit, State: "started", Enable: true}}
		if unit != unitName(r.kind.spec.Egress.Runtime) {
			steps = append(steps, step)
			continue
		}
		step.ID = "docker" // as on the nodes of running swarms
		if steps = append(steps, step); len(in.Cluster.Mirrors) > 0 || n.ToldTo(egress.StepMirrors) {
			steps = append(steps, mirrorsStep(in, unit))
		}
	}
	return steps
}

// leaveStep runs the role's script, or else stops its services.
func (r *role) leaveStep(in scope) plan.Step {
	step := r.Leave.step(in, stepLeave, "Leave "+r.kind.spec.Words.Cluster)
	if units := r.units(in); r.Leave == nil && len(units) > 0 {
		step.Command = &plan.Command{Argv: append([]string{"systemctl", "disable", "--now"}, units...), TimeoutSeconds: defaultTimeout}
	}
	return step
}

// serveSteps wait until a node works. Nothing is left to wait for if it has no script for that, and
// starts no service after joining.
func (r *role) serveSteps(in scope, id string) []plan.Step {
	title := "Wait until the " + r.Name + " serves"
	if r.Ready != nil {
		return []plan.Step{r.Ready.probe(in, id, title)}
	}
	if r.joinsRunning() {
		return nil
	}
	return []plan.Step{(*script)(nil).step(in, id, title)}
}

func isStart(s plan.Step) bool { return s.Service != nil }
