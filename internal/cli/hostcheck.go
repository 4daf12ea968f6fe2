package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
)

func hostCheck(s *session) *cobra.Command {
	var h hostFlags
	c := &cobra.Command{
		Use: "check [ID|NAME]", Short: "Check whether Pleiad can use a host", Args: args(0, 1), ValidArgsFunction: hosts.complete(s),
		Long: `Check a host's privileges, clock, networks, datastores and images. Name a registered host, or
describe a new one with the flags of "host create". The exit code is 1 if the check finds errors.

The check creates no VMs, disks or images. If you pass a trust token, the host trusts the
server from then on.`,
		Example: `  pleiad host check rack1-a
  pleiad host check --driver vsphere --address vcenter.example -m datacenter=east,cluster=prod`,
	}
	check := func(ctx context.Context, api *client.Client, args []string) (none types.HostReport, err error) {
		described := false
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { described = described || f.Changed && f.Annotations[headingAnnotation] != nil })
		if err := h.clouds.apply(&h); err != nil {
			return none, err
		}
		switch {
		case len(args) == 1 && !described:
			found, err := hosts.resolve(ctx, s, args[0])
			if err != nil {
				return none, err
			}
			return api.Hosts.Check(ctx, found.ID)
		case len(args) == 1 || h.spec.Address == "":
			return none, usagef("either name a registered host, or describe a new one with --address and other flags")
		}
		if err := h.checkDriver(ctx, api); err != nil {
			return none, err
		}
		if err := h.complete(s.prompt); err != nil {
			return none, err
		}
		return h.check(ctx, s.prompt, api)
	}
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		report, err := check(ctx, api, args)
		if err != nil {
			return err
		}
		if err := printReport(s.out, report, ""); err != nil {
			return err
		}
		return reportFailure(report)
	})
	h.add(s, c)
	return c
}

// reportFailure returns an error if a check has found any.
func reportFailure(report types.HostReport) error {
	failed := slices.DeleteFunc(slices.Clone(report.Findings), func(f types.Finding) bool { return f.Severity != types.SeverityError })
	if len(failed) > 0 {
		return types.Errorf(types.CodeHostCheckFailed, "the check found %s", model.Count(len(failed), "error"))
	}
	return nil
}

var findingColumns = []column[types.Finding]{
	{"Result", func(f types.Finding) string { return string(f.Severity) }},
	{"Check", func(f types.Finding) string { return f.Check }},
	{"Details", func(f types.Finding) string { return f.Message }},
}

// printReport prints the result of a check. prefix starts the names of the flags that describe a host.
func printReport(p *printer, report types.HostReport, prefix string) error {
	switch {
	case p.format.structured():
		return p.printDocument(report)
	case p.format == formatBare:
		action := column[types.Finding]{"Next", func(f types.Finding) string { return f.Action }}
		return printList(p, append(slices.Clone(findingColumns), action), report.Findings, nil)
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
	if err := printTable(p, findingColumns, rows); err != nil {
		return err
	}
	if len(report.Choices) > 0 {
		p.say("\nValues for --%smetadata:", prefix)
	}
	for _, choice := range report.Choices {
		p.say("  %s: %s", choice.Key, oneLine(strings.Join(choice.Values, ", ")))
	}
	if len(report.Subnets) > 0 && prefix == "" {
		p.say("\nSubnets that would work:")
		for _, proposal := range report.Subnets {
			p.say("  %s", oneLine(notation.Subnet(proposal.Spec)))
		}
	}
	if report.Role != nil {
		p.say("\nThis command creates a role with all the privileges that Pleiad needs:\n\n%s", printable(report.Role.Command))
	}
	return nil
}
