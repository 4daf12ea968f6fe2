package tenantcmd

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
)

var ruleColumns = []kit.Column[types.ClusterRules]{
	{"Backups", func(r types.ClusterRules) string { return requiredText(r.Backups) }},
	{"Three voters", func(r types.ClusterRules) string { return requiredText(r.ThreeVoters) }},
	{"Deletion protection", func(r types.ClusterRules) string { return requiredText(r.DeletionProtection) }},
	{"Allowed sources", func(r types.ClusterRules) string { return requiredText(r.AllowedSources) }},
	{"Types", func(r types.ClusterRules) string { return cmp.Or(strings.Join(r.Types, ","), "any") }},
	{"Flavors", func(r types.ClusterRules) string { return cmp.Or(strings.Join(r.Flavors, ","), "any") }},
}

var breachColumns = []kit.Column[types.RuleBreach]{
	{"Cluster", func(b types.RuleBreach) string { return b.ClusterName }},
	{"Rule", func(b types.RuleBreach) string { return b.Rule }},
	{"Breach", func(b types.RuleBreach) string { return b.Message }},
	{"Next", func(b types.RuleBreach) string { return b.Action }},
}

func requiredText(on bool) string {
	if on {
		return "required"
	}
	return "optional"
}

func projectRules(s *kit.Session) *cobra.Command {
	const short = "Show a project's rules, and the clusters that break them"
	show := kit.Projects.ObjectCommand(s, "show", short, func(ctx context.Context, api *client.Client, args []string) error {
		found, err := kit.Projects.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		report, err := api.Projects.Rules(ctx, found.ID)
		if err != nil {
			return err
		}
		return printRules(s.Out, report)
	})
	show.Example = "  pleiad project rules show web"

	return kit.GroupCommand("rules", "Manage what a project requires of its clusters", show, projectRulesSet(s))
}

func printRules(out *kit.Printer, report *types.RuleReport) error {
	if out.Format.Structured() {
		return out.PrintDocument(report)
	}
	if err := kit.PrintObject(out, ruleColumns, report.Rules); err != nil {
		return err
	}
	if out.Format == kit.FormatTable && len(report.Breaches) == 0 {
		out.Say("\nNo cluster breaks them.")
		return nil
	}

	out.Say("")
	return kit.PrintList(out, breachColumns, report.Breaches, nil)
}

// ruleFlags change the rules that they name, and leave the others.
type ruleFlags struct {
	*pflag.FlagSet
	given          types.ClusterRules
	types, flavors string
}

func (f *ruleFlags) add(to *pflag.FlagSet) {
	f.FlagSet = to
	f.BoolVar(&f.given.Backups, "backups", false, "require scheduled backups")
	f.BoolVar(&f.given.ThreeVoters, "three-voters", false, "require at least three voters")
	f.BoolVar(&f.given.DeletionProtection, "deletion-protection", false, "require deletion protection of new clusters")
	f.BoolVar(&f.given.AllowedSources, "allowed-sources", false, "require a list of those who may connect")
	f.StringVar(&f.types, "types", "", "`LIST` of the only types of clusters, or \"\" for any")
	f.StringVar(&f.flavors, "flavors", "", "`LIST` of the only flavors of nodes, or \"\" for any")
}

// apply reports whether any flag was given.
func (f *ruleFlags) apply(r *types.ClusterRules) (given bool) {
	for name, set := range map[string]func(){
		"backups":             func() { r.Backups = f.given.Backups },
		"three-voters":        func() { r.ThreeVoters = f.given.ThreeVoters },
		"deletion-protection": func() { r.DeletionProtection = f.given.DeletionProtection },
		"allowed-sources":     func() { r.AllowedSources = f.given.AllowedSources },
		"types":               func() { r.Types = input.List(f.types) },
		"flavors":             func() { r.Flavors = input.List(f.flavors) },
	} {
		if f.Changed(name) {
			set()
			given = true
		}
	}
	return given
}

func projectRulesSet(s *kit.Session) *cobra.Command {
	var flags ruleFlags
	c := kit.Projects.ObjectCommand(s, "set", "Change the rules of a project", func(ctx context.Context, api *client.Client, args []string) error {
		p, err := kit.Projects.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if !flags.apply(&p.Rules) {
			return kit.Usagef("name a rule, such as --backups or --backups=false")
		}

		task, err := api.IfVersion(p.ResourceVersion).Projects.SetRules(ctx, p.ID, p.Rules)
		if err != nil {
			return err
		}
		if err := s.Tasks.Finish(ctx, task, p.Name); err != nil {
			return err
		}

		report, err := api.Projects.Rules(ctx, p.ID)
		if err == nil && len(report.Breaches) > 0 {
			s.Out.Say("Some clusters break them, and stay as they are. \"pleiad project rules show %s\" lists them.", p.Name)
		}
		return err
	})

	c.Long = `Change the rules that the flags name. A flag with =false ends its rule. Pleiad then refuses
new clusters and changes that would break a rule. Existing clusters stay as they are.`
	c.Example = "  pleiad project rules set web --backups --three-voters --types kubernetes,postgresql"
	flags.add(c.Flags())
	return c
}
