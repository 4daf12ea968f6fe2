package backupcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func backupTest(s *kit.Session) *cobra.Command {
	var noWait bool
	c := nouns.Clusters.ObjectCommand(s, "test", "Check that a cluster's newest backup can be restored", nil)
	c.Use, c.Example = "test CLUSTER", "  pleiad cluster backup test db"
	c.Long = `Restore the newest backup and its change log on one of the cluster's nodes, away from the live data,
and check the result. The cluster keeps working. 'pleiad cluster backup schedule' says how often Pleiad does that by itself.`
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.Backups.Test(ctx, found.ID)
		if err != nil {
			return err
		}

		if noWait {
			return kit.LeaveRunning(s, task, "Testing the backup of cluster "+found.Name)
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})

	kit.NoWaitFlag(c, &noWait)
	return c
}

func testScheduleText(c *types.Cluster) string {
	if interval := c.RestoreTestInterval(); interval > 0 {
		return "every " + interval.String()
	}
	return "off"
}
