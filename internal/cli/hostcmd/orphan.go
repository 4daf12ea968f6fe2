package hostcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var orphans = kit.Resource[types.Orphan, client.Orphans]{
	Noun: "orphan", Aliases: []string{"orphans"}, Short: "Manage VMs that are left over on hosts", Example: "demo-worker-0",
	Client: func(c *client.Client) client.Orphans { return c.Orphans },
	Ref:    func(o types.Orphan) kit.Ref { return kit.Ref{ID: o.ID, Name: o.Name} },
	Columns: []kit.Column[types.Orphan]{
		{"ID", func(o types.Orphan) string { return o.ID }},
		{"Name", func(o types.Orphan) string { return o.Name }},
		{"Host", func(o types.Orphan) string { return o.Host }},
		{"Cause", func(o types.Orphan) string { return o.Cause }},
		{"Since", func(o types.Orphan) string { return kit.TimeText(o.Since) }},
		{"Removed after", func(o types.Orphan) string {
			if o.Held {
				return "held"
			}
			return kit.TimeText(o.RemoveAfter)
		}},
		{"Last error", func(o types.Orphan) string {
			if o.Error == nil {
				return ""
			}
			return o.Error.Message
		}},
	},
	List: kit.All(client.Orphans.List),
	Get:  client.Orphans.Get,
}

func init() { kit.Register(kit.ForOperators, orphanCommand) }

func orphanCommand(s *kit.Session) *cobra.Command { return orphans.Command(s, orphanRemove(s)) }

func orphanRemove(s *kit.Session) *cobra.Command {
	var everything bool
	c := &cobra.Command{
		Use: "remove ID|NAME | --all", Short: "Remove an orphan from its host", Args: kit.Args(0, 1),
		Long: `Remove an orphan, with its disks, from its host.

The server removes most orphans by itself. It holds those that it does not know because
its store was restored from a backup: they may contain work that was done after the backup.`,
		Example: `  pleiad orphan remove demo-worker-0
  pleiad orphan remove --all`,
		ValidArgsFunction: orphans.Complete(s),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if everything == (len(args) == 1) {
				return kit.Usagef("give either an orphan or --all")
			}
			var chosen []kit.Ref
			if everything {
				all, err := api.Orphans.List(ctx)
				if err != nil {
					return err
				}
				for _, o := range all {
					if o.Held {
						chosen = append(chosen, orphans.Ref(o))
					}
				}
			} else {
				one, err := orphans.Resolve(ctx, s, args[0])
				if err != nil {
					return err
				}
				chosen = append(chosen, one)
			}
			if len(chosen) == 0 {
				s.Out.Say("No orphan is held")
				return nil
			}
			what := "orphan " + chosen[0].String()
			if len(chosen) > 1 {
				what = fmt.Sprintf("%d orphans", len(chosen))
			}
			if err := s.Prompt.Confirm("delete " + what + " and the data on the disks"); err != nil {
				return err
			}
			for _, o := range chosen {
				task, err := api.Orphans.Remove(ctx, o.ID)
				if err != nil {
					return err
				}
				if err := s.Tasks.Finish(ctx, task, o.Name); err != nil {
					return err
				}
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&everything, "all", false, "remove all orphans that are held")
	return c
}
