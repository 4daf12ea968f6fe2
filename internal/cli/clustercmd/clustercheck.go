package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

func clusterCheck(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "check", "List what is wrong with clusters, and what to do", func(ctx context.Context, api *client.Client, args []string) error {
		all, err := clustersToCheck(ctx, s, args)
		if err != nil {
			return err
		}

		reports := []health.Report{}
		for _, cl := range all {
			report, err := reportOf(ctx, api, &cl)
			if err != nil {
				return fmt.Errorf("check cluster %s: %w", cl.Name, err)
			}
			reports = append(reports, report)
		}
		if err := printReports(s.Out, reports); err != nil {
			return err
		}
		if slices.ContainsFunc(reports, func(r health.Report) bool { return !r.Healthy }) {
			return kit.ErrUnhealthy
		}
		return nil
	})
	c.Use, c.Args = "check [ID|NAME]", kit.Args(0, 1)
	c.Long = `Check the task, conditions, add-ons, nodes and backups of a cluster, or of all clusters in the
project. The exit code is 4 if there is a problem. Notes do not count as problems.

With -n, each finding is a line: cluster, severity, kind, subject, message and action.`
	c.Example = "  pleiad cluster check\n  pleiad cluster check --all-projects\n  pleiad cluster check demo -o json"
	s.Scope.AddEverywhereFlag(c)
	return c
}

func clustersToCheck(ctx context.Context, s *kit.Session, args []string) ([]types.Cluster, error) {
	if len(args) == 0 {
		return nouns.Clusters.ListAll(ctx, s)
	}
	found, err := nouns.Clusters.Find(ctx, s, args[0])
	if err != nil {
		return nil, err
	}
	return []types.Cluster{*found}, nil
}

func reportOf(ctx context.Context, api *client.Client, cl *types.Cluster) (health.Report, error) {
	if cl.Health == nil { // a server of an earlier release gives no verdict
		facts, err := factsOf(ctx, api, cl)
		if err != nil {
			return health.Report{}, err
		}
		return health.Check(facts), nil
	}

	report, err := api.Clusters.Check(ctx, cl.ID)
	return convert.To[health.Report](report), err
}

func factsOf(ctx context.Context, api *client.Client, cl *types.Cluster) (f health.Facts, err error) {
	nodes, err := api.Clusters.VMs(ctx, cl.ID)
	if err != nil {
		return f, err
	}
	f.Now, f.Cluster, f.Nodes = time.Now().UnixMilli(), convert.To[*model.Cluster](cl), convert.To[[]*model.VM](nodes)
	if cl.TaskID != "" || cl.State != types.ClusterReady {
		tasks, err := api.Clusters.Tasks(ctx, cl.ID)
		if err != nil {
			return f, err
		}
		f.Tasks = convert.To[[]*model.Task](tasks)
	}
	k, err := KindOf(ctx, api, cl)
	if errors.Is(err, types.ErrorOf(types.CodeInvalidImageState)) {
		return f, nil // the cluster's other findings still count
	} else if err != nil {
		return f, err
	}
	backups, err := api.Backups.OfCluster(ctx, cl.ID)
	f.CanBackUp, f.Backups = k.Has(types.FeatureBackups), convert.To[[]*model.ClusterBackup](backups)
	return f, err
}

func printReports(p *kit.Printer, reports []health.Report) error {
	if p.Format.Structured() {
		return p.PrintDocument(reports)
	}
	if len(reports) == 0 {
		p.Say("The project has no clusters")
	}
	for _, r := range reports {
		p.Say("Cluster %s %s", r.Name, verdictText(r))
		for _, f := range r.Findings {
			if p.Format == kit.FormatBare {
				subject, message, action := kit.OneLine(f.Subject), kit.OneLine(f.Message), kit.OneLine(f.Action)
				if _, err := fmt.Fprintf(p.W, "%s\t%s\t%s\t%s\t%s\t%s\n", r.Name, f.Severity, f.Kind, subject, message, action); err != nil {
					return err
				}
			}
			p.Say("  %-8s %s: %s\n           Next: %s", f.Severity, kit.OneLine(f.Subject), kit.OneLine(f.Message), kit.OneLine(f.Action))
		}
	}
	return nil
}

func verdictText(r health.Report) string {
	problems := 0
	for _, f := range r.Findings {
		if f.Severity == health.Problem {
			problems++
		}
	}
	if problems == 0 {
		return "is healthy"
	}
	return "has " + model.Count(problems, "problem")
}

// observedText is like kit.ConditionsText, and adds the age of each condition and its action.
func observedText(conditions []types.Condition, now time.Time) string {
	var lines []string
	for _, c := range conditions {
		line := kit.ConditionsText([]types.Condition{c})
		if c.ObservedTime > 0 {
			line += fmt.Sprintf(" (checked %s ago)", max(now.Sub(time.UnixMilli(c.ObservedTime)), 0).Round(time.Second))
		}
		lines = append(lines, line)
		if c.Action != "" {
			lines = append(lines, "  Next: "+c.Action)
		}
	}
	return strings.Join(lines, "\n")
}

// clusterVMs lists the nodes of a cluster. People also get their readiness and their duties.
func clusterVMs(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "list-vms", "List the VMs of a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		nodes, err := api.Clusters.VMs(ctx, found.ID)
		if err != nil {
			return err
		}
		shown := nouns.VMs
		shown.Verdict = kit.Verdict[types.VM]{} // the readiness says more
		shown.People.Columns = func(d *kit.Directory) []kit.Column[types.VM] {
			columns := slices.DeleteFunc(
				nouns.VMListing.Columns(d), func(c kit.Column[types.VM]) bool { return c.Title == "Health" || c.Title == "Cluster ID" },
			)
			return slices.Insert(columns, 2, readinessColumn(found), kit.Column[types.VM]{"Duty", func(v types.VM) string { return v.Duty }})
		}
		return shown.PrintAll(ctx, s, nodes)
	})
	c.Aliases = []string{"list_vms"}
	return c
}

func readinessColumn(cl *types.Cluster) kit.Column[types.VM] {
	observed := convert.To[*model.Cluster](cl)
	return kit.Column[types.VM]{"Readiness", func(v types.VM) string { return string(health.ReadinessOf(observed, convert.To[*model.VM](v))) }}
}
