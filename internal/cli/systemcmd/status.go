package systemcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/cli/attention"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/table"
	"github.com/pleiad/pleiad/internal/model"
)

func init() { kit.Register(kit.ForEveryone, statusCommand) }

func statusCommand(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show what needs attention in all projects", Args: kit.Args(0, 0),
		Long: `Show what needs attention in all that you may see: clusters, VMs, disks and hosts with a problem, tasks that
run or have failed in the last day, and quota that is nearly used up. The exit code is 4 if there is a problem.

With -n, each entry is a line: level, kind, project, name, message and action.`,
		Example: "  pleiad status\n  pleiad status --watch",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			world, err := worldOf(ctx, api)
			if err != nil {
				return err
			}

			report := attention.Of(world, time.Now())
			if err := printStatus(s.Out, report); err != nil {
				return err
			}
			if slices.ContainsFunc(report.Entries, func(e attention.Entry) bool { return e.Level == attention.Problem }) {
				return kit.ErrUnhealthy
			}
			return nil
		}),
	}
}

// worldOf gets all that the user may see in one request.
func worldOf(ctx context.Context, api *client.Client) (w attention.World, err error) {
	const kindMachine, kindOrphan, kindReplica, kindTask = "machine", "orphan", "replica", "task"
	all, err := kit.Snapshot(ctx, api,
		kit.KindTenant, kit.KindProject, kit.KindCluster, kit.KindVM, kit.KindDisk, kit.KindHost,
		kindMachine, kindOrphan, kindReplica, kindTask)
	if err != nil {
		return w, err
	}

	return w, errors.Join(
		decodeInto(&w.Tenants, all, kit.KindTenant), decodeInto(&w.Projects, all, kit.KindProject),
		decodeInto(&w.Clusters, all, kit.KindCluster),
		decodeInto(&w.VMs, all, kit.KindVM), decodeInto(&w.Disks, all, kit.KindDisk), decodeInto(&w.Hosts, all, kit.KindHost),
		decodeInto(&w.Machines, all, kindMachine), decodeInto(&w.Orphans, all, kindOrphan), decodeInto(&w.Replicas, all, kindReplica),
		decodeInto(&w.Tasks, all, kindTask),
	)
}

func decodeInto[T any](objects *[]T, all client.Snapshot, kind string) (err error) {
	*objects, err = kit.ObjectsIn[T](all, kind)
	return err
}

var statusColumns = []kit.Column[attention.Entry]{
	{"Level", func(e attention.Entry) string { return string(e.Level) }},
	{"Kind", func(e attention.Entry) string { return e.Kind }},
	{"Project", func(e attention.Entry) string { return e.Project }},
	{"Name", func(e attention.Entry) string { return e.Name }},
	{"Message", func(e attention.Entry) string { return e.Message }},
	{"Action", func(e attention.Entry) string { return e.Action }},
}

// statusSections have as many entries as fit on one screen together.
var statusSections = []struct {
	level   attention.Level
	heading string
	limit   int
}{
	{attention.Problem, "Problems", 5},
	{attention.Failed, "Failed in the last day", 2},
	{attention.Running, "In progress", 3},
	{attention.Note, "Notes", 3},
}

func printStatus(p *kit.Printer, r attention.Report) error {
	switch {
	case p.Format.Structured():
		return p.PrintDocument(r)
	case p.Format == kit.FormatBare:
		return kit.PrintList(p, statusColumns, r.Entries, nil)
	}

	p.Say("%s", summaryText(r))
	for _, section := range statusSections {
		entries := slices.DeleteFunc(slices.Clone(r.Entries), func(e attention.Entry) bool { return e.Level != section.level })
		if len(entries) > 0 {
			p.Say("\n%s:", section.heading)
		}

		for i, e := range entries {
			if i == section.limit && !p.Wide {
				p.Say("  … and %d more. To see all, add -o wide.", len(entries)-i)
				break
			}
			printEntry(p, e)
		}
	}
	return nil
}

func summaryText(r attention.Report) string {
	text := fmt.Sprintf("You see %s and %s in %s", model.Count(r.Clusters, "cluster"), model.Count(r.VMs, "VM"), model.Count(r.Projects, "project"))
	if r.Hosts > 0 {
		text += ", and " + model.Count(r.Hosts, "host")
	}

	isUrgent := func(e attention.Entry) bool { return e.Level == attention.Problem || e.Level == attention.Failed }
	if !slices.ContainsFunc(r.Entries, isUrgent) {
		return text + ". Nothing is wrong."
	}
	return text + "."
}

func printEntry(p *kit.Printer, e attention.Entry) {
	const indent = "      "
	subject := strings.TrimSpace(e.Kind + " " + e.Name)
	if e.Project != "" {
		subject += " in " + e.Project
	}
	if subject != "" {
		subject += ": "
	}

	lines := table.Wrap(kit.OneLine(subject+e.Message), p.Width()-len(indent))
	p.Say("  %s", strings.Join(lines, "\n"+indent))
	if e.Action != "" {
		p.Say("%sNext: %s", indent, kit.OneLine(e.Action))
	}
}
