package installer

import (
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/rules/addon"
)

// check is an object on which an add-on's health depends.
type check struct {
	Object ref
	// Condition is the type of the condition that must be true. Without it, the object's pods
	// must be up to date and available.
	Condition string
}

func checksOf(objects []object) (checks []check) {
	for _, o := range objects {
		c := check{o.ref, o.annotations[annotationCondition]}
		if c.Condition != "" || slices.Contains([]string{"Deployment", "DaemonSet", "StatefulSet"}, o.Kind) {
			checks = append(checks, c)
		}
	}
	return checks
}

// Status returns the result of the last request for each add-on, with its current health and
// drift. It changes nothing.
func (in *Installer) Status(ctx context.Context) (map[string]addon.Status, error) {
	results, err := in.results()
	if err != nil {
		return nil, err
	}
	all := map[string]addon.Status{}
	cluster := newSurvey(in.API)
	for name, res := range results {
		if res.Drift, err = cluster.drift(ctx, res); err != nil {
			return nil, err
		}
		for _, c := range res.Checks {
			var s state
			problem := "does not exist"
			if err := in.API.get(ctx, c.Object, &s); err == nil {
				problem = c.problem(s)
			} else if !isNotFound(err) {
				return nil, err
			}
			if problem != "" {
				res.NotReady = append(res.NotReady, fmt.Sprintf("%s %.200s", c.Object, problem))
			}
		}
		all[name] = res.Status
	}
	return all, nil
}

// state has the fields of an object that show its health.
type state struct {
	Metadata struct {
		Generation        int
		DeletionTimestamp string
	}
	Spec   struct{ Replicas int }
	Status struct {
		ObservedGeneration                                              int
		Replicas, UpdatedReplicas, AvailableReplicas                    int
		DesiredNumberScheduled, UpdatedNumberScheduled, NumberAvailable int
		Conditions                                                      []struct{ Type, Status, Message string }
	}
}

// problem returns what is wrong with the object, or "".
func (c check) problem(s state) string {
	if s.Metadata.DeletionTimestamp != "" {
		return "is being deleted"
	}
	if c.Condition != "" {
		return s.conditionProblem(c.Condition)
	}
	wanted, updated, available := s.Spec.Replicas, s.Status.UpdatedReplicas, s.Status.AvailableReplicas
	if c.Object.Kind == "DaemonSet" {
		wanted, updated, available = s.Status.DesiredNumberScheduled, s.Status.UpdatedNumberScheduled, s.Status.NumberAvailable
	}
	switch {
	case available < wanted:
		return fmt.Sprintf("has %d of %d pods available", available, wanted)
	case s.Status.ObservedGeneration < s.Metadata.Generation || updated < max(wanted, s.Status.Replicas):
		return "is being updated"
	}
	return ""
}

func (s state) conditionProblem(condition string) string {
	for _, c := range s.Status.Conditions {
		switch {
		case c.Type != condition:
		case c.Status == "True":
			return ""
		default:
			return "is not " + condition + ": " + c.Message
		}
	}
	return "is not " + condition
}
