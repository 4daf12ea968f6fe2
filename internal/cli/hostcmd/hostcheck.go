package hostcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

func hostCheck(s *kit.Session) *cobra.Command {
	var h HostFlags
	var trial trialFlags
	c := &cobra.Command{
		Use: "check [ID|NAME]", Short: "Check whether Pleiad can use a host", Args: kit.Args(0, 1), ValidArgsFunction: nouns.Hosts.Complete(s),
		Long: `Check a host's privileges, clock, networks, datastores and images. Name a registered host, or
describe a new one with the flags of "host create". The exit code is 1 if the check finds errors.

The check creates no VMs, disks or images. If you pass a trust token, the host trusts the
server from then on.

With --trial, the server also copies a node image to a registered host, starts a node, has it
write to a new disk, reaches it at a floating address, and deletes the node and the disk. It
asks first if that costs money or a reboot. The report has no passwords or keys.`,
		Example: `  pleiad host check rack1-a
  pleiad host check rack1-a --trial
  pleiad host check --driver vsphere --address vcenter.example -m datacenter=east,cluster=prod`,
	}
	check := func(ctx context.Context, api *client.Client, args []string) (none types.HostReport, err error) {
		described := false
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { described = described || f.Changed && f.Annotations[kit.HeadingAnnotation] != nil })
		if err := trial.validate(args); err != nil {
			return none, err
		}
		if err := h.clouds.apply(&h); err != nil {
			return none, err
		}
		switch {
		case len(args) == 1 && !described:
			return checkRegistered(ctx, s, api, args[0], trial)
		case len(args) == 1 || h.Spec.Address == "":
			return none, kit.Usagef("either name a registered host, or describe a new one with --address and other flags")
		}
		if err := h.CheckDriver(ctx, api); err != nil {
			return none, err
		}
		if err := h.Complete(s.Prompt); err != nil {
			return none, err
		}
		return h.check(ctx, s.Prompt, api)
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		report, err := check(ctx, api, args)
		if err != nil {
			return err
		}
		if err := PrintReport(s.Out, report, ""); err != nil {
			return err
		}
		return ReportFailure(report)
	})
	h.add(s, c)
	trial.add(c.Flags())
	return c
}

// checkRegistered runs no trial after errors, because it would only repeat them at a cost.
func checkRegistered(ctx context.Context, s *kit.Session, api *client.Client, name string, trial trialFlags) (types.HostReport, error) {
	host, err := nouns.Hosts.Resolve(ctx, s, name)
	if err != nil {
		return types.HostReport{}, err
	}
	spec, err := trial.spec(ctx, s)
	if err != nil {
		return types.HostReport{}, err
	}

	report, err := api.Hosts.Check(ctx, host.ID)
	if err != nil || !trial.wanted {
		return report, err
	}
	if ReportFailure(report) != nil {
		skipped := types.Finding{Check: "trial", Severity: types.SeverityWarning, Message: "not run, because of the errors above"}
		report.Findings = append(report.Findings, skipped)
		return report, nil
	}

	tried, err := Trial(ctx, s, api, host, report.TrialCost, spec)
	report.Findings, report.Subnets = append(report.Findings, tried...), nil

	return report, err
}

// ReportFailure returns an error if a check has found any.
func ReportFailure(report types.HostReport) error {
	failed := slices.DeleteFunc(slices.Clone(report.Findings), func(f types.Finding) bool { return f.Severity != types.SeverityError })
	if len(failed) > 0 {
		return types.Errorf(types.CodeHostCheckFailed, "the check found %s", model.Count(len(failed), "error"))
	}
	return nil
}

var findingColumns = []kit.Column[types.Finding]{
	{"Result", func(f types.Finding) string { return string(f.Severity) }},
	{"Check", func(f types.Finding) string { return f.Check }},
	{"Details", func(f types.Finding) string { return f.Message }},
}

// PrintReport prints the result of a check. prefix starts the names of the flags that describe a host.
func PrintReport(p *kit.Printer, report types.HostReport, prefix string) error {
	switch {
	case p.Format.Structured():
		return p.PrintDocument(report)
	case p.Format == kit.FormatBare:
		action := kit.Column[types.Finding]{"Next", func(f types.Finding) string { return f.Action }}
		return kit.PrintList(p, append(slices.Clone(findingColumns), action), report.Findings, nil)
	}
	var rows []types.Finding
	for i, f := range report.Findings {
		rows = append(rows, f)
		if rest := report.Findings[i+1:]; f.Action == "" || len(rest) > 0 && rest[0].Action == f.Action {
			continue
		}
		for line := range strings.Lines("Next: " + f.Action) {
			rows = append(rows, types.Finding{Message: line})
		}
	}
	if err := kit.PrintTable(p, findingColumns, rows); err != nil {
		return err
	}
	for _, f := range report.Findings {
		if f.Log != "" {
			p.Say("\nThe node's last output:\n\n%s", kit.Printable(f.Log))
		}
	}
	if len(report.Choices) > 0 {
		p.Say("\nValues for --%smetadata:", prefix)
	}
	for _, choice := range report.Choices {
		p.Say("  %s: %s", choice.Key, kit.OneLine(strings.Join(choice.Values, ", ")))
	}
	if len(report.Subnets) > 0 && prefix == "" {
		p.Say("\nSubnets that would work:")
		for _, proposal := range report.Subnets {
			p.Say("  %s", kit.OneLine(notation.Subnet(proposal.Spec)))
		}
	}
	if report.Role != nil {
		p.Say("\nThis command creates a role with all the privileges that Pleiad needs:\n\n%s", kit.Printable(report.Role.Command))
	}
	return nil
}
