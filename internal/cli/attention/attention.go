// Package attention decides what needs attention among all the objects that a user may see.
package attention

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
)

// World is what a user may see.
type World struct {
	Tenants  []types.Tenant
	Projects []types.Project
	Clusters []types.Cluster
	VMs      []types.VM
	Disks    []types.Disk
	Hosts    []types.Host
	Machines []types.Machine
	Orphans  []types.Orphan
	Replicas []types.Replica
	// Tasks are the running and the recent ones.
	Tasks []types.Task
}

// Level says how urgent an entry is.
type Level string

// The levels, the most urgent first.
const (
	Problem Level = "problem"
	Failed  Level = "failed"
	Running Level = "running"
	Note    Level = "note"
)

// Entry is one thing to know. It has no kind and no name if it is about several objects.
type Entry struct {
	Level Level  `json:"level"`
	Kind  string `json:"kind,omitempty"`
	// Project is TENANT/PROJECT.
	Project string `json:"project,omitempty"`
	Name    string `json:"name,omitempty"`
	Message string `json:"message"`
	Action  string `json:"action,omitempty"`
}

// Report counts what a user may see, and lists the entries by level.
type Report struct {
	Projects int `json:"projects"`
	Clusters int `json:"clusters"`
	// VMs does not count the nodes of clusters.
	VMs     int     `json:"vms"`
	Hosts   int     `json:"hosts"`
	Entries []Entry `json:"entries"`
}

const (
	// recent is how long a failed task is worth telling.
	recent = 24 * time.Hour
	// nearlyFull is the share of a limit from which it gets a note.
	nearlyFull = 0.9
)

// Of returns the report on a world.
func Of(w World, now time.Time) Report {
	// Warm pools have projects without a tenant.
	w.Projects = slices.DeleteFunc(slices.Clone(w.Projects), func(p types.Project) bool { return p.TenantID == "" })
	w.Clusters = slices.DeleteFunc(slices.Clone(w.Clusters), func(c types.Cluster) bool { return c.Warm })
	// The health of its cluster speaks for a node.
	w.VMs = slices.DeleteFunc(slices.Clone(w.VMs), func(v types.VM) bool { return v.ClusterID != "" || v.Spare })

	r := reporter{World: w, paths: pathsOf(w)}
	entries := slices.Concat(r.infrastructure(), r.clusters(), r.vmsAndDisks(), r.tasks(now), r.quotas(), r.notes())

	order := []Level{Problem, Failed, Running, Note}
	slices.SortStableFunc(entries, func(a, b Entry) int { return slices.Index(order, a.Level) - slices.Index(order, b.Level) })
	return Report{
		Projects: len(w.Projects), Clusters: len(w.Clusters), VMs: len(w.VMs), Hosts: len(w.Hosts),
		Entries: append([]Entry{}, entries...), // programs get [] instead of null
	}
}

func pathsOf(w World) map[string]string {
	tenants, paths := map[string]string{}, map[string]string{}
	for _, t := range w.Tenants {
		tenants[t.ID] = t.Name + "/"
	}
	for _, p := range w.Projects {
		paths[p.ID] = tenants[p.TenantID] + p.Name
	}
	return paths
}

type reporter struct {
	World
	// paths has TENANT/PROJECT by the project's id.
	paths map[string]string
}

// command returns the advice to run a command on an object of a project, whichever project is the current one.
func (r reporter) command(words string, object types.Meta, projectID string) string {
	if path := r.paths[projectID]; path != "" {
		return fmt.Sprintf("pleiad %s %s --project %s", words, object.Name, path)
	}
	return fmt.Sprintf("pleiad %s %s", words, object.ID)
}

func isIll(h *types.Health) bool {
	return h != nil && h.Problem != "" && h.Status != types.HealthPending
}

func healthText(h *types.Health) string { return string(h.Status) + ": " + h.Problem }

// infrastructure comes first, because its problems cause others.
func (r reporter) infrastructure() (entries []Entry) {
	for _, h := range r.Hosts {
		if isIll(h.Health) {
			entries = append(entries, Entry{Problem, "host", "", h.Title(), healthText(h.Health), "pleiad host show " + h.Title()})
		}
	}
	for _, s := range r.Replicas {
		if s.State != types.ReplicaReady {
			entries = append(entries, Entry{Note, "server", "", s.Name, "its state is " + string(s.State), "pleiad replica list"})
		}
	}
	return entries
}

// clusters has those that are down first.
func (r reporter) clusters() []Entry {
	var down, others []Entry
	for _, c := range r.Clusters {
		if !isIll(c.Health) {
			continue
		}

		e := Entry{Problem, "cluster", r.paths[c.ProjectID], c.Name, healthText(c.Health), r.command("cluster check", c.Meta, c.ProjectID)}
		if c.Health.Status == types.HealthDown {
			down = append(down, e)
		} else {
			others = append(others, e)
		}
	}
	return append(down, others...)
}

func (r reporter) vmsAndDisks() (entries []Entry) {
	add := func(noun string, object types.Meta, projectID, problem string) {
		if problem != "" {
			action := r.command(strings.ToLower(noun)+" show", object, projectID)
			entries = append(entries, Entry{Problem, noun, r.paths[projectID], object.Name, problem, action})
		}
	}

	for _, v := range r.VMs {
		if isIll(v.Health) {
			add("VM", v.Meta, v.ProjectID, healthText(v.Health))
		} else {
			add("VM", v.Meta, v.ProjectID, backupProblem(v.LastBackup))
		}
	}
	for _, d := range r.Disks {
		if d.Error != nil {
			add("disk", d.Meta, d.ProjectID, d.Error.Message)
		} else {
			add("disk", d.Meta, d.ProjectID, backupProblem(d.LastBackup))
		}
	}
	return entries
}

func backupProblem(last types.BackupOutcome) string {
	if last.Error == nil {
		return ""
	}
	return "the last backup has failed: " + last.Error.Message
}

// tasks has the newest first. A failure does not count once the same operation has been started again, or if a user has canceled the task.
func (r reporter) tasks(now time.Time) (entries []Entry) {
	newestFirst := slices.SortedFunc(slices.Values(r.Tasks), func(a, b types.Task) int { return cmp.Compare(b.QueuedTime, a.QueuedTime) })
	repeated := map[[3]string]bool{}

	for _, t := range newestFirst {
		e := Entry{Kind: t.Entity.Kind, Project: r.paths[t.ProjectID], Name: t.EntityName}
		attempt := [3]string{t.Operation, t.ProjectID, cmp.Or(t.EntityName, t.Entity.ID)}
		cause := causeOf(t)
		isNews := !repeated[attempt] && now.Sub(time.UnixMilli(t.EndTime)) < recent && cause.Code != types.CodeTaskCanceled
		repeated[attempt] = true

		switch {
		case t.State == types.TaskQueued, t.State == types.TaskStarted:
			e.Level, e.Message = Running, fmt.Sprintf("%s (task %s)", t.Operation, notation.ShortID(t.ID))
		case t.State == types.TaskError && isNews:
			e.Level, e.Message, e.Action = Failed, t.Operation+": "+cause.Message, "pleiad task show "+notation.ShortID(t.ID)
		default:
			continue
		}
		entries = append(entries, e)
	}
	return entries
}

func causeOf(t types.Task) types.Error {
	for _, step := range t.Steps {
		if len(step.Errors) > 0 {
			return step.Errors[0]
		}
	}
	return types.Error{}
}

func (r reporter) quotas() (entries []Entry) {
	for _, p := range r.Projects {
		var full []string
		items := cmp.Or(p.Quota, &types.Quota{}).Items
		for _, key := range slices.Sorted(maps.Keys(items)) {
			if use := items[key]; use.Limit > 0 && use.Usage >= nearlyFull*use.Limit {
				full = append(full, fmt.Sprintf("%.0f%% of %s", 100*use.Usage/use.Limit, key))
			}
		}

		if len(full) > 0 {
			entries = append(entries, Entry{Level: Note, Kind: "quota", Project: r.paths[p.ID], Message: strings.Join(full, ", ") + " in use"})
		}
	}
	return entries
}

func (r reporter) notes() (entries []Entry) {
	add := func(count int, message, action string) {
		if count > 0 {
			entries = append(entries, Entry{Level: Note, Message: message, Action: action})
		}
	}

	waiting := count(r.Machines, func(m types.Machine) bool { return m.HostID == "" })
	add(waiting, "waiting for approval: "+model.Count(waiting, "machine"), "pleiad machine list")
	add(len(r.Orphans), "left over on hosts: "+model.Count(len(r.Orphans), "VM"), "pleiad orphan list")

	outdated := count(r.Clusters, func(c types.Cluster) bool { return c.NewerImage != nil })
	add(outdated, "a newer image exists for "+model.Count(outdated, "cluster"), "pleiad cluster list --all-projects")
	return entries
}

func count[T any](all []T, counts func(T) bool) (n int) {
	for _, v := range all {
		if counts(v) {
			n++
		}
	}
	return n
}
