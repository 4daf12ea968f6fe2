package tenantcmd

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var hoursColumns = []kit.Column[types.UsageHours]{
	{"Key", func(u types.UsageHours) string { return u.Key }},
	{"Month", func(u types.UsageHours) string { return u.Month }},
	{"Project", func(u types.UsageHours) string { return u.TenantName + "/" + u.ProjectName }},
	{"Hours", func(u types.UsageHours) string { return strconv.FormatFloat(u.Hours, 'f', 2, 64) }},
	{"Unit", func(u types.UsageHours) string { return string(u.Unit) }},
}

func init() { kit.Register(kit.ForTenants, usageCommand) }

func usageCommand(s *kit.Session) *cobra.Command {
	var q types.UsageQuery
	var asCSV bool
	c := &cobra.Command{
		Use: "usage", Short: "Show the hours of each quota key by project and month", Args: kit.Args(0, 0),
		Long: `Show for how long projects have held their quota: 4 GB for half an hour are 2 hours of a GB.
Months are in UTC. Without --tenant or --project, it shows all projects that you can view.`,
		Example: "  pleiad usage --key vm.memory\n  pleiad usage --tenant acme --from 2027-01 --to 2027-03 --csv > usage.csv",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
			if asCSV && s.Out.Format.Structured() {
				return kit.Usagef("--csv and --output exclude each other")
			}
			if q.TenantID, q.ProjectID, err = s.Scope.Owner(ctx); err != nil {
				return err
			}
			if asCSV {
				return copyUsage(ctx, s.Out.W, api, q)
			}

			rows, err := api.Projects.Usage(ctx, q)
			if err != nil {
				return err
			}
			return printHours(s.Out, rows)
		}),
	}

	f := c.Flags()
	f.StringVar(&q.From, "from", "", "the first `MONTH`, such as 2027-01")
	f.StringVar(&q.To, "to", "", "the last `MONTH`")
	f.StringVar(&q.Key, "key", "", "show only this `KEY` of quotas, such as vm.memory")
	f.BoolVar(&asCSV, "csv", false, "print a file for spreadsheets")
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

func copyUsage(ctx context.Context, w io.Writer, api *client.Client, q types.UsageQuery) error {
	file, err := api.Projects.UsageCSV(ctx, q)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()

	_, err = io.Copy(w, file)
	return err
}

// printHours gives people a bar in each row. The bars of a key have one scale.
func printHours(out *kit.Printer, rows []types.UsageHours) error {
	if out.Format != kit.FormatTable {
		return kit.PrintList(out, hoursColumns, rows, nil)
	}

	largest := map[string]float64{}
	for _, u := range rows {
		largest[u.Key] = max(largest[u.Key], u.Hours)
	}

	const width = 24
	bar := kit.Column[types.UsageHours]{"Chart", func(u types.UsageHours) string {
		return strings.Repeat("█", int(math.Ceil(width*u.Hours/cmp.Or(largest[u.Key], 1))))
	}}
	slices.SortStableFunc(rows, func(a, b types.UsageHours) int { return cmp.Compare(a.Key, b.Key) })
	return kit.PrintList(out, append(slices.Clone(hoursColumns), bar), rows, nil)
}
