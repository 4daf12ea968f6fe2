package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var orphans = resource[types.Orphan, client.Orphans]{
	noun: "orphan", aliases: []string{"orphans"}, short: "Manage VMs that are left over on hosts", example: "demo-worker-0",
	client: func(c *client.Client) client.Orphans { return c.Orphans },
	ref:    func(o types.Orphan) ref { return ref{o.ID, o.Name} },
	columns: []column[types.Orphan]{
		{"ID", func(o types.Orphan) string { return o.ID }},
		{"Name", func(o types.Orphan) string { return o.Name }},
		{"Host", func(o types.Orphan) string { return o.Host }},
		{"Cause", func(o types.Orphan) string { return o.Cause }},
		{"Since", func(o types.Orphan) string { return timeText(o.Since) }},
		{"Removed after", func(o types.Orphan) string {
			if o.Held {
				return "held"
			}
			return timeText(o.RemoveAfter)
		}},
		{"Last error", func(o types.Orphan) string {
			if o.Error == nil {
				return ""
			}
			return o.Error.Message
		}},
	},
	list: all(client.Orphans.List),
	get:  client.Orphans.Get,
}

func init() { register(forOperators, orphanCommand) }

func orphanCommand(s *session) *cobra.Command { return orphans.command(s, orphanRemove(s)) }

func orphanRemove(s *session) *cobra.Command {
	var everything bool
	c := &cobra.Command{
		Use: "remove ID|NAME | --all", Short: "Remove an orphan from its host", Args: args(0, 1),
		Long: `Remove an orphan, with its disks, from its host.

The server removes most orphans by itself. It holds those that it does not know because
its store was restored from a backup: they may contain work that was done after the backup.`,
		Example: `  pleiad orphan remove demo-worker-0
  pleiad orphan remove --all`,
		ValidArgsFunction: orphans.complete(s),
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			if everything == (len(args) == 1) {
				return usagef("give either an orphan or --all")
			}
			var chosen []ref
			if everything {
				all, err := api.Orphans.List(ctx)
				if err != nil {
					return err
				}
				for _, o := range all {
					if o.Held {
						chosen = append(chosen, orphans.ref(o))
					}
				}
			} else {
				one, err := orphans.resolve(ctx, s, args[0])
				if err != nil {
					return err
				}
				chosen = append(chosen, one)
			}
			if len(chosen) == 0 {
				s.out.say("No orphan is held")
				return nil
			}
			what := "orphan " + chosen[0].String()
			if len(chosen) > 1 {
				what = fmt.Sprintf("%d orphans", len(chosen))
			}
			if err := s.prompt.confirm("delete " + what + " and the data on the disks"); err != nil {
				return err
			}
			for _, o := range chosen {
				task, err := api.Orphans.Remove(ctx, o.ID)
				if err != nil {
					return err
				}
				if err := s.tasks.finish(ctx, task, o.Name); err != nil {
					return err
				}
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&everything, "all", false, "remove all orphans that are held")
	return c
}
