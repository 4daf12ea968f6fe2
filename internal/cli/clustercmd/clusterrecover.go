package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

type recoverFlags struct {
	survivors      []string
	backup         string
	dryRun, noWait bool
}

func clusterRecover(s *kit.Session) *cobra.Command {
	var f recoverFlags
	c := nouns.Clusters.ObjectCommand(s, "recover", "Restore a cluster that has lost its quorum", func(ctx context.Context, api *client.Client, args []string) error {
		return f.run(ctx, s, api, args[0])
	})
	c.Long = `Rebuild a cluster after most of its voters were lost for good. It continues from a surviving
node, or else from its newest backup, and keeps its address and its credentials.

The command first says what will be lost. If you can bring the nodes back, do that instead.`
	c.Example = `  pleiad cluster recover db --dry-run
  pleiad cluster recover db --from db-server-2`
	c.Flags().BoolVar(&f.dryRun, "dry-run", false, "only say what would be lost")
	c.Flags().StringSliceVar(&f.survivors, "from", nil, "name of the surviving `NODE` whose data is kept")
	c.Flags().StringVar(&f.backup, "backup", "", "`BACKUP` to load, even if a node has survived")
	kit.NoWaitFlag(c, &f.noWait)
	return c
}

func (f *recoverFlags) run(ctx context.Context, s *kit.Session, api *client.Client, name string) error {
	found, err := nouns.Clusters.Resolve(ctx, s, name)
	if err != nil {
		return err
	}
	backupID, err := nouns.ClusterBackups.OptionalID(ctx, s, f.backup)
	if err != nil {
		return err
	}
	plan, err := api.Backups.PlanRecovery(ctx, found.ID, types.ClusterRecoverOperation{Survivors: f.survivors, BackupID: backupID})
	switch {
	case err != nil:
		return err
	case f.dryRun && s.Out.Format.Structured():
		return s.Out.PrintDocument(plan)
	case f.dryRun:
		printRecovery(s.Out.W, plan)
		return nil
	}
	printRecovery(s.Progress.W, plan)
	if err := s.Prompt.ConfirmDataLoss("recover cluster " + found.String() + " with these losses"); err != nil {
		return err
	}
	task, err := api.Backups.Recover(ctx, found.ID, plan.Operation)
	if err != nil {
		return err
	}

	if err := ClusterTask(ctx, s, task, "Recovering", found.Name, f.noWait); err != nil || f.noWait || plan.Operation.BackupID == "" {
		return err
	}
	return AwaitVolumes(ctx, s, found.ID, false)
}

func printRecovery(w io.Writer, plan *types.RecoveryPlan) {
	row := func(label string, values ...string) {
		for _, v := range values {
			fmt.Fprintf(w, "%-11s%s\n", label, kit.Printable(v))
			label = ""
		}
	}
	row("Data from:", plan.Source)
	row("Replaced:", cmp.Or(strings.Join(plan.Replaced, ", "), "no node"))
	row("Lost:", plan.Losses...)
	row("Warning:", plan.Warnings...)
}
