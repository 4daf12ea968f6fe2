package nodes

import (
	"slices"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Limits of the parts of a report that package plan does not limit. docs/reference/limits.md lists them.
const (
	maxWord  = 255 // characters of an id, a hash or a fact
	maxFacts = 256 // addresses, and features
)

// bounded cuts a report to what an agent sends, because root on a node can send anything. It refuses
// nothing: a node whose reports fail would never become ready.
func bounded(r plan.Report) plan.Report {
	f := &r.Facts
	cut(maxWord, &r.Agent, &r.PlanHash, &f.AgentVersion, &f.BootID, &f.Hostname, &f.Kernel)
	cut(plan.MaxLogTail, &r.Refused)
	cutWord := func(word *string) { cut(maxWord, word) }
	f.Addresses, f.Features = first(maxFacts, f.Addresses, cutWord), first(maxFacts, f.Features, cutWord)
	r.Results = first(plan.MaxSteps, r.Results, func(s *plan.StepResult) {
		cut(maxWord, &s.ID, &s.Hash, (*string)(&s.State))
		cut(plan.MaxLogTail, &s.Error, &s.LogTail)
		cut(plan.MaxOutput, &s.Output)
	})
	r.Observed = first(plan.MaxObservations, r.Observed, func(o *plan.Observed) {
		cut(maxWord, &o.ID)
		cut(plan.MaxLogTail, &o.Error)
		cut(plan.MaxObserved, &o.Output)
	})
	return r
}

// cut counts characters, because JSON has turned each invalid byte of an output into three.
func cut(limit int, texts ...*string) {
	for _, text := range texts {
		if len(*text) > limit {
			all := []rune(*text)
			*text = string(all[:min(len(all), limit)])
		}
	}
}

// first returns edited copies of up to n items.
func first[T any](n int, list []T, edit func(*T)) []T {
	list = slices.Clone(list[:min(len(list), n)])
	for i := range list {
		edit(&list[i])
	}
	return list
}
