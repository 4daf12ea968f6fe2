package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

func backupTest(s *session) *cobra.Command {
	var noWait bool
	c := clusters.objectCommand(s, "test", "Check that a cluster's newest backup can be restored", nil)
	c.Use, c.Example = "test CLUSTER", "  pleiad cluster backup test db"
	c.Long = `Restore the newest backup and its change log on one of the cluster's nodes, away from the live data,
and check the result. The cluster keeps working. 'pleiad cluster backup schedule' says how often Pleiad does that by itself.`
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.Backups.Test(ctx, found.ID)
		if err != nil {
			return err
		}

		if noWait {
			return leaveRunning(s, task, "Testing the backup of cluster "+found.Name)
		}
		return s.tasks.finish(ctx, task, found.Name)
	})

	noWaitFlag(c, &noWait)
	return c
}

// lastRestoreText is empty for a cluster that neither has tests nor has passed one.
func lastRestoreText(c types.Cluster) string {
	switch t := c.RestoreTests; {
	case t.PassedTime != 0:
		return fmt.Sprintf("last worked at %s, and took %s", timeText(t.PassedTime), time.Duration(t.PassedSeconds)*time.Second)
	case c.RestoreTestInterval() > 0:
		return "none has passed yet"
	}
	return ""
}

func testScheduleText(c *types.Cluster) string {
	if interval := c.RestoreTestInterval(); interval > 0 {
		return "every " + interval.String()
	}
	return "off"
}
