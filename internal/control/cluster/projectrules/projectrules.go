// Package projectrules keeps what a tenant's owner requires of a project's clusters, and refuses the requests that would break it.
// Repairs, recoveries and restores of deleted clusters are never refused, because they save data.
package projectrules

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/clusterrule"
	"github.com/pleiad/pleiad/internal/store"
)

// Service changes the rules of projects, and lists the clusters that break them.
type Service struct {
	tasks.Writer
	Types deployment.Types
}

// SetRules replaces a project's rules. Its clusters do not change.
func (s *Service) SetRules(ctx context.Context, id string, rules model.ClusterRules) (*model.Task, error) {
	if !rules.IsZero() {
		if err := s.Types.RequireUpgraded(ctx, "would ignore rules"); err != nil {
			return nil, err
		}
	}

	task := s.Types.CompletedTask("SET_PROJECT_RULES", model.Entity{ID: id, Kind: "project"})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		p, err := store.Lookup(tx, store.Projects, id, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		if err := s.checkNames(tx, rules, p.Rules); err != nil {
			return err
		}

		p.Rules = rules
		task.ProjectID, task.TenantID = p.ID, p.TenantID
		return errors.Join(store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
	})
}

// checkNames refuses types and flavors that do not exist, unless the rules already had them.
func (s *Service) checkNames(r store.Reader, rules, before model.ClusterRules) error {
	for _, name := range rules.Types {
		if _, err := s.Types.Named(name); err != nil && !slices.Contains(before.Types, name) {
			return err
		}
	}

	for _, name := range rules.Flavors {
		if _, err := store.Flavors.FindName(r, store.Key(model.FlavorVM, name)); err == nil || slices.Contains(before.Flavors, name) {
			continue
		}
		if _, err := tenancy.FlavorNamed(r, model.FlavorVM, name, "flavors"); err != nil {
			return err
		}
	}
	return nil
}

// Rules returns a project's rules, and how its clusters break them.
func (s *Service) Rules(_ context.Context, id string) (model.RuleReport, error) {
	from := s.Types.Store
	p, err := store.Lookup(from, store.Projects, id, model.CodeProjectNotFound)
	if err != nil {
		return model.RuleReport{}, err
	}

	all, _, err := store.Clusters.List(from, store.Query{Index: "projectId", Value: id})
	if err != nil {
		return model.RuleReport{}, err
	}

	report := model.RuleReport{Rules: p.Rules, Breaches: []model.RuleBreach{}}
	for _, cl := range all {
		if cl.State == model.ClusterPendingDelete {
			continue
		}

		k, _ := s.Types.KindOf(cl) // one that does not load must not hide the other clusters
		for _, b := range clusterrule.Breaches(p.Rules, subjectOf(from, k, cl)) {
			report.Breaches = append(report.Breaches, b.RuleBreach)
		}
	}
	return report, nil
}

// CheckNew refuses a new cluster that would break a rule.
func CheckNew(r store.Reader, p *model.Project, k kind.Kind, cl *model.Cluster) error {
	rules := p.Rules
	rules.DeletionProtection = rules.DeletionProtection && !p.DefaultDeletionProtection // a preview does not have the default yet
	return clusterrule.Refusal(p.Name, clusterrule.Breaches(rules, subjectOf(r, k, cl)))
}

// CheckChange refuses a change by which a cluster would begin to break a rule.
func CheckChange(r store.Reader, k kind.Kind, before, after *model.Cluster) error {
	p, err := store.Lookup(r, store.Projects, before.ProjectID, model.CodeProjectNotFound)
	if err != nil || p.Rules.IsZero() {
		return err
	}
	return clusterrule.Refusal(p.Name, clusterrule.Added(p.Rules, subjectOf(r, k, before), subjectOf(r, k, after)))
}

func subjectOf(r store.Reader, k kind.Kind, cl *model.Cluster) clusterrule.Subject {
	s := clusterrule.Subject{Cluster: cl}
	if k != nil {
		s.Kind = kind.Describe(k)
	}

	restorer, ok := k.(kind.Restorer)
	if img, err := store.Images.Get(r, cl.ImageID); ok && err == nil {
		s.ImageIsTooOld = !restorer.SupportsBackups(img.Node)
	}

	if cl.ProviderID != "" {
		s.Provider, _ = store.Clusters.Get(r, cl.ProviderID) // admission refuses one that does not exist
	}
	return s
}
