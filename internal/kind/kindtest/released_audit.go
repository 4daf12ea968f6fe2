package kindtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// audit collects the decisions that would disturb a running cluster.
type audit struct {
	agent                   agentAbilities
	newSteps, repeatedSteps map[string]string
	// done has the steps that each node has run or was told to, by node name and step id.
	done map[string]map[string]plan.Step
	// dropped has the steps that left a plan. The agent forgets that it ran them.
	dropped  map[nodeStep]bool
	problems []string
}

type nodeStep struct{ node, step string }

func newAudit(rec recording, newSteps map[string]string) *audit {
	a := &audit{agent: rec.Agent, newSteps: newSteps, done: map[string]map[string]plan.Step{}, dropped: map[nodeStep]bool{}}
	for _, n := range rec.Nodes {
		a.done[n.VM.Name] = stepsByID(*n.Plan)
	}
	return a
}

func stepsByID(p plan.Plan) map[string]plan.Step {
	steps := map[string]plan.Step{}
	for _, s := range p.Steps {
		steps[s.ID] = s
	}
	return steps
}

func (a *audit) note(format string, args ...any) {
	if problem := fmt.Sprintf(format, args...); !slices.Contains(a.problems, problem) {
		a.problems = append(a.problems, problem)
	}
}

// inspect looks at the last decision before it is carried out.
func (a *audit) inspect(w *World) {
	d := w.Last
	for _, id := range d.Stop {
		a.note("node %s is stopped", w.ByID(id).VM.Name)
	}
	for _, id := range d.Remove {
		a.note("node %s is removed", w.ByID(id).VM.Name)
	}
	for _, r := range d.Replace {
		a.note("node %s is replaced: %s", w.ByID(r.NodeID).VM.Name, r.Why)
	}
	for _, n := range w.View.Nodes {
		if p, sent := d.Apply[n.VM.ID]; sent && a.done[n.VM.Name] != nil {
			a.inspectPlan(n.VM.Name, p)
		}
	}
}

func (a *audit) inspectPlan(node string, p plan.Plan) {
	for _, reason := range a.agent.refusals(p) {
		a.note("node %s refuses its plan: %s", node, reason)
	}
	before, after := a.done[node], stepsByID(p)
	for _, s := range p.Steps {
		old, ran := before[s.ID]
		switch {
		case a.dropped[nodeStep{node, s.ID}]:
			delete(a.dropped, nodeStep{node, s.ID})
			a.note("node %s repeats step %s, which left its plan and came back", node, s.ID)
		case !ran && a.newSteps[s.ID] == "":
			a.note("node %s gets the new step %s (%s)", node, s.ID, s.Title)
		case ran && old.Hash() != s.Hash() && a.repeatedSteps[s.ID] == "":
			a.note("node %s repeats step %s:%s", node, s.ID, differences(old, s))
		}
	}
	for id := range before {
		if _, kept := after[id]; !kept {
			a.dropped[nodeStep{node, id}] = true
		}
	}
	a.done[node] = after
}

// droppedSteps describes the steps that have left the plans for good, which disturbs nothing.
func (a *audit) droppedSteps() (all []string) {
	for at := range a.dropped {
		all = append(all, fmt.Sprintf("node %s no longer has step %s", at.node, at.step))
	}
	slices.Sort(all)
	return all
}

// differences describes each field in which two steps differ.
func differences(old, now plan.Step) string {
	old.Lane, now.Lane = "", "" // not part of the hash
	was, is, all := stepFields(old), stepFields(now), stepFields(old)
	maps.Copy(all, is)
	var out strings.Builder
	for _, field := range slices.Sorted(maps.Keys(all)) {
		switch {
		case was[field] == is[field]:
		case strings.Contains(was[field]+is[field], "\n"):
			fmt.Fprintf(&out, "\n  %s (-old +new):\n%s", field, strings.TrimSpace(cmp.Diff(strings.Split(was[field], "\n"), strings.Split(is[field], "\n"))))
		default:
			fmt.Fprintf(&out, "\n  %s: was %q, is %q", field, was[field], is[field])
		}
	}
	return out.String()
}

// stepFields returns the values of a step as text. Files are listed by path.
func stepFields(s plan.Step) map[string]string {
	fields := map[string]string{}
	for _, f := range s.Files {
		fields["files"] += f.Path + " " + f.Mode + "\n"
		fields["file "+f.Path] = string(f.Content)
	}
	s.Files = nil
	walk("", reflect.ValueOf(s), func(path string, v reflect.Value) {
		switch value := v.Interface().(type) {
		case []byte:
			fields[path] = string(value)
		case string, int, bool:
			fields[path] = fmt.Sprint(value)
		case []string:
			fields[path] = strings.Join(value, "\n")
		}
	})
	return fields
}

// walk visits the fields of a struct that are set, at any depth, with their paths in JSON.
func walk(path string, v reflect.Value, visit func(path string, v reflect.Value)) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			walk(path, v.Index(i), visit)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); !field.IsZero() {
				at := jsonPath(path, v.Type().Field(i))
				visit(at, field)
				walk(at, field, visit)
			}
		}
	}
}

func jsonPath(parent string, f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return strings.TrimPrefix(parent+"."+name, ".")
}

// agentAbilities says which plans the agent of a release accepts.
type agentAbilities struct {
	// Fields are the paths of all JSON fields that it knows.
	Fields                             []string
	MaxSteps, MaxObservations, MaxPlan int
}

func currentAgent() agentAbilities {
	return agentAbilities{
		Fields:   fieldPaths("", reflect.TypeFor[plan.Plan]()),
		MaxSteps: plan.MaxSteps, MaxObservations: plan.MaxObservations, MaxPlan: plan.MaxPlan,
	}
}

func fieldPaths(parent string, t reflect.Type) (paths []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for i := range t.NumField() {
		path := jsonPath(parent, t.Field(i))
		paths = append(append(paths, path), fieldPaths(path, t.Field(i).Type)...)
	}
	return paths
}

// refusals returns the reasons why the agent would refuse a plan.
func (a agentAbilities) refusals(p plan.Plan) (reasons []string) {
	encoded, err := json.Marshal(p)
	var decoded any
	if err == nil {
		err = json.Unmarshal(encoded, &decoded)
	}
	if err != nil {
		return []string{err.Error()}
	}
	for _, path := range sentFields("", decoded) {
		if !slices.Contains(a.Fields, path) {
			reasons = append(reasons, "unknown field "+path)
		}
	}
	limit := func(what string, got, most int) {
		if got > most {
			reasons = append(reasons, fmt.Sprintf("it has %d %s, and the limit is %d", got, what, most))
		}
	}
	limit("steps", len(p.Steps), a.MaxSteps)
	limit("observations", len(p.Observe), a.MaxObservations)
	limit("bytes", len(encoded), a.MaxPlan)
	return reasons
}

// sentFields returns the paths of the fields in a JSON value, including those with empty values.
func sentFields(parent string, value any) (paths []string) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			paths = append(paths, sentFields(parent, element)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			path := strings.TrimPrefix(parent+"."+name, ".")
			paths = append(append(paths, path), sentFields(path, value[name])...)
		}
	}
	return paths
}
