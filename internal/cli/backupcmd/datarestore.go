package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/vmcmd"
)

// restoreFlags are those of the commands that restore a part of a backup, or a VM or a disk.
type restoreFlags struct {
	spec                types.DataRestoreSpec
	cluster, affinities string
	noWait              bool
}

func (f *restoreFlags) command(s *kit.Session, backups kit.Resource[types.DataBackup, client.DataBackups], short string) *cobra.Command {
	c := backups.ObjectCommand(s, "restore", short, func(ctx context.Context, api *client.Client, args []string) error {
		b, err := backups.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		return f.restore(ctx, s, api, b)
	})

	c.Flags().StringVarP(&f.spec.Name, "name", "n", "", "restore it as a copy with this `NAME`")
	c.Flags().StringVarP(&f.affinities, "affinities", "a", "", "where to put it, as `KIND:ID` pairs; KIND is datastore, host or availabilityZone")
	c.Flags().BoolVar(&f.spec.SkipLastBackup, "skip-last-backup", false, "do not back up what the restore replaces")
	kit.NoWaitFlag(c, &f.noWait)
	return c
}

func vmRestore(s *kit.Session) *cobra.Command {
	var f restoreFlags

	c := f.command(s, vmBackups, "Restore a VM, in place or as a copy")
	c.Long = `Return a VM and its persistent disks to the state in a backup. It keeps its name and its addresses,
and is backed up first, so that you can undo this. If its host is down, it moves to another one.

A VM that was deleted is created again. Like a copy, it gets new addresses.`
	c.Example += "\n  pleiad vm backup restore monday --name db-copy\n  pleiad vm backup restore monday --disk data --name old-data"
	c.Flags().StringVarP(&f.spec.Part, "disk", "d", "", "restore only the persistent disk with this `NAME`")
	return c
}

func diskRestore(s *kit.Session) *cobra.Command {
	var f restoreFlags

	c := f.command(s, diskBackups, "Restore a disk or volumes, in place or as a copy")
	c.Long = `Give a disk or a cluster's volumes the contents in a backup. They are backed up first, so that you
can undo this. A disk must be detached. The pods of a volume are started again.

What was deleted is created again, a volume with its claim.`
	c.Example += "\n  pleiad disk backup restore monday --name old-data\n  pleiad disk backup restore before-upgrade --volume shop/data --cluster next"
	f.addVolumeFlags(s, c)
	return c
}

func (f *restoreFlags) addVolumeFlags(s *kit.Session, c *cobra.Command) {
	c.Flags().StringVar(&f.spec.Part, "volume", "", "restore only the volume of this claim, as `NAMESPACE/NAME`")
	c.Flags().StringVar(&f.cluster, "cluster", "", "`CLUSTER` to restore into (default: that of the backup)")
	nouns.Clusters.CompleteFlag(s, c, "cluster")
}

func (f *restoreFlags) restore(ctx context.Context, s *kit.Session, api *client.Client, b *types.DataBackup) (err error) {
	if f.spec.Affinities, err = vmcmd.ParseLocalities("affinities", f.affinities); err != nil {
		return err
	}
	if f.spec.ClusterID, err = nouns.Clusters.OptionalID(ctx, s, f.cluster); err != nil {
		return err
	}

	if s.Scope.ProjectName != "" && b.ClusterID == "" {
		project, err := s.Scope.Project(ctx)
		if err != nil {
			return err
		}
		f.spec.ProjectID = project.ID
	}

	what := cmp.Or(f.spec.Part, b.SourceName)
	task, err := kit.Destructive{Action: "return " + what + " to its state of " + kit.TimeText(b.CreatedTime), Send: func(api *client.Client) (*types.Task, error) {
		return api.DataBackups.Restore(ctx, b.ID, f.spec)
	}}.ConfirmingDataLoss(ctx, s, api)
	if err != nil {
		return err
	}
	return f.await(ctx, s, task, cmp.Or(f.spec.Name, what))
}

func (f *restoreFlags) restoreNamespace(
	ctx context.Context, s *kit.Session, api *client.Client, b *types.ClusterBackup, namespace string,
) (err error) {
	spec := types.NamespaceRestoreSpec{Namespace: namespace, Name: f.spec.Name, SkipLastBackup: f.spec.SkipLastBackup}
	if spec.ClusterID, err = nouns.Clusters.OptionalID(ctx, s, f.cluster); err != nil {
		return err
	}

	d := kit.Destructive{Action: "return namespace " + namespace + " to its state of " + kit.TimeText(b.CreatedTime), Send: func(api *client.Client) (*types.Task, error) {
		return api.DataBackups.RestoreNamespace(ctx, b.ID, spec)
	}}

	var task *types.Task
	if spec.Name == "" {
		task, err = d.After(ctx, s, api, s.Prompt.ConfirmDataLoss)
	} else {
		task, err = d.Send(api)
	}
	if err != nil {
		return err
	}
	return f.await(ctx, s, task, "namespace "+cmp.Or(spec.Name, namespace))
}

// restorePart restores a namespace or a volume in a cluster's backup.
func (f *restoreFlags) restorePart(
	ctx context.Context, s *kit.Session, api *client.Client, b *types.ClusterBackup, namespace string,
) error {
	if namespace != "" {
		return f.restoreNamespace(ctx, s, api, b, namespace)
	}

	data, err := api.DataBackups.Get(ctx, b.ID)
	if errors.Is(err, types.ErrorOf(types.CodeBackupNotFound)) {
		return fmt.Errorf("backup %s does not have the contents of volumes; \"pleiad disk backup list\" shows those that do", b.Name)
	}
	if err != nil {
		return err
	}
	return f.restore(ctx, s, api, data)
}

func (f *restoreFlags) await(ctx context.Context, s *kit.Session, task *types.Task, label string) error {
	if f.noWait {
		return kit.LeaveRunning(s, task, "Restoring "+label)
	}
	return s.Tasks.Finish(ctx, task, label)
}
