package workloads

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// The types in this file have the few fields of Kubernetes' objects that the overview needs.

const (
	// maxContainers is the number of each pod's containers that are decoded.
	maxContainers = 16
	// maxName is the length of the longest valid name.
	maxName = 253
)

// name is a string of limited length.
type name string

func (n *name) UnmarshalText(text []byte) error {
	*n = name(first(text, maxName))
	return nil
}

type metadata struct {
	Namespace, Name                      name
	CreationTimestamp, DeletionTimestamp time.Time
}

type conditions [16]struct{ Type, Status, Reason name }

// find reports whether a condition has a status, and returns its reason.
func (all conditions) find(kind, status name) (reason name, found bool) {
	for _, c := range all {
		if c.Type == kind && c.Status == status {
			return c.Reason, true
		}
	}
	return "", false
}

type workload struct {
	Metadata metadata
	Spec     struct{ Replicas, Completions int }
	Status   struct {
		ReadyReplicas, NumberReady, DesiredNumberScheduled, Succeeded int
		Conditions                                                    conditions
	}
}

func (w workload) summary(kind string) model.WorkloadSummary {
	s := model.WorkloadSummary{Kind: kind, Namespace: string(w.Metadata.Namespace), Name: string(w.Metadata.Name), Ready: w.Status.ReadyReplicas, Wanted: w.Spec.Replicas}
	if kind == "DaemonSet" {
		s.Ready, s.Wanted = w.Status.NumberReady, w.Status.DesiredNumberScheduled
	}
	s.Troubled = s.Ready < s.Wanted
	if kind == "Job" {
		s.Ready, s.Wanted = w.Status.Succeeded, max(w.Spec.Completions, 1)
		_, s.Troubled = w.Status.Conditions.find("Failed", "True")
	}
	return s
}

type containerStatus struct {
	Name         name
	RestartCount int
	State        struct {
		Waiting    struct{ Reason name }
		Terminated struct {
			Reason   name
			ExitCode int
		}
	}
}

// obstacle returns why a container does not run, or "". Waiting for another container is no reason.
func (c containerStatus) obstacle() name {
	switch {
	case c.State.Terminated.ExitCode != 0:
		return cmp.Or(c.State.Terminated.Reason, "Error")
	case c.State.Waiting.Reason != "PodInitializing":
		return c.State.Waiting.Reason
	}
	return ""
}

type pod struct {
	Metadata metadata
	Spec     struct {
		NodeName                   name
		Containers, InitContainers [maxContainers]struct{ Name name }
	}
	Status struct {
		Phase, Reason                            name
		Conditions                               conditions
		ContainerStatuses, InitContainerStatuses [maxContainers]containerStatus
	}
}

func (p pod) summary() model.PodSummary {
	s := model.PodSummary{Namespace: string(p.Metadata.Namespace), Name: string(p.Metadata.Name), Node: string(p.Spec.NodeName), Containers: []string{}}
	var failing containerStatus
	for _, c := range slices.Concat(p.Status.InitContainerStatuses[:], p.Status.ContainerStatuses[:]) {
		if s.Restarts += c.RestartCount; failing.obstacle() == "" && c.obstacle() != "" {
			failing = c
			s.Containers = append(s.Containers, string(c.Name))
		}
	}
	for _, c := range slices.Concat(p.Spec.Containers[:], p.Spec.InitContainers[:]) {
		if c.Name != "" && c.Name != failing.Name {
			s.Containers = append(s.Containers, string(c.Name))
		}
	}
	_, ready := p.Status.Conditions.find("Ready", "True")
	unscheduled, _ := p.Status.Conditions.find("PodScheduled", "False")
	s.Status, s.Troubled = string(cmp.Or(p.Status.Reason, unscheduled, failing.obstacle(), p.Status.Phase)), !ready && p.Status.Phase != "Succeeded"
	switch {
	case !p.Metadata.DeletionTimestamp.IsZero():
		s.Status = "Terminating"
	case s.Status == "Running" && !ready:
		s.Status = "NotReady"
	}
	return s
}

type event struct {
	Metadata                 metadata
	InvolvedObject           struct{ Kind, Name name }
	Reason                   name
	Message                  string
	Count                    int
	LastTimestamp, EventTime time.Time
	// Series has the count and the time of events that the newer API has recorded.
	Series struct {
		Count            int
		LastObservedTime time.Time
	}
}

func (e event) summary(prepare func(string) string) model.WarningEvent {
	last := slices.MaxFunc([]time.Time{e.Series.LastObservedTime, e.LastTimestamp, e.EventTime, e.Metadata.CreationTimestamp}, time.Time.Compare)
	return model.WarningEvent{
		Time: last.UnixMilli(), Namespace: string(e.Metadata.Namespace), Object: string(e.InvolvedObject.Kind + "/" + e.InvolvedObject.Name),
		Reason: string(e.Reason), Message: prepare(e.Message), Count: max(e.Count, e.Series.Count, 1),
	}
}
