package clustercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// updateFlags are the flags of "cluster update".
type updateFlags struct {
	spec                       types.ClusterUpdateSpec
	settings, flavors          []string
	masterFlavor, workerFlavor string
	egress                     EgressFlags
	noWait                     bool
}

func clusterUpdate(s *kit.Session) *cobra.Command {
	var f updateFlags
	c := nouns.Clusters.ObjectCommand(s, "update", "Change a cluster's settings, flavors, disks, upgrade window and more", nil)
	c.Long = `Change a running cluster. Whatever has no flag stays as it is.

New settings reach one node at a time, and the primary last. "pleiad kind show" says which need a
restart. A new flavor replaces the nodes in the same order. If a node does not come up, or you
cancel the task, the cluster returns to its previous settings and flavors. Data disks grow while
they are in use, and never shrink.

Certificates, proxies, mirrors, passwords and DNS add to those of the deployment. An empty value removes one.`
	c.Example = `  pleiad cluster update db --data-disk-size 100 --data-disk-limit 500
  pleiad cluster update db --vm-flavor large --set sharedBuffersMb=2048
  pleiad cluster update demo --set maxPods=200 --set 'apiServerFlags=--event-ttl=24h --profiling=false'
  pleiad cluster update demo --upgrade-window 'Sat,Sun 02:00-06:00 Europe/Berlin'
  pleiad cluster update demo --trust-bundle registry.pem --registry-mirror docker.io=https://mirror.example
  pleiad cluster update demo --password-file ci@registry.example=token.txt`
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if f.spec.Passwords, err = f.egress.Passwords(s.Prompt); err != nil {
			return err
		}
		if err := f.parse(c, found); err != nil {
			return err
		}
		if err := f.confirmFlavors(ctx, s, api, found); err != nil {
			return err
		}
		return f.send(ctx, s, api, found)
	})
	kit.FlagGroup(c, kit.OwnFlags, func(set *pflag.FlagSet) {
		set.StringArrayVar(&f.settings, "set", nil, "setting or parameter of the type as `NAME=VALUE`, or NAME= for its default; may be repeated")
		set.IntVar(&f.spec.DataDiskGB, "data-disk-size", 0, "new size of the data disks in `GB`")
		set.StringVarP(&f.spec.VMFlavor, "vm-flavor", "v", "", "`FLAVOR` of all nodes")
		set.StringVarP(&f.masterFlavor, "master-vm-flavor", "m", "", "`FLAVOR` of the control plane nodes")
		set.StringVarP(&f.workerFlavor, "worker-vm-flavor", "W", "", "`FLAVOR` of the workers in all pools")
		set.StringSliceVar(&f.flavors, "flavor", nil, "flavor of one role or pool as `NAME=FLAVOR`; may be repeated")
		addOptionFlags(set)
	})
	kit.NoWaitFlag(c, &f.noWait)
	f.egress.Add(c, "Outbound access")
	kit.Must(c.RegisterFlagCompletionFunc("set", completeForCluster(s, settingWords)))
	for _, flag := range []string{"vm-flavor", "master-vm-flavor", "worker-vm-flavor"} {
		nouns.Flavors.CompleteFlag(s, c, flag)
	}
	return c
}

func (f *updateFlags) parse(c *cobra.Command, cl *types.Cluster) (err error) {
	spec := &f.spec
	if spec.Egress, err = f.egress.Update(c, cl.Egress); err != nil {
		return err
	}
	if spec.Settings, err = parseSettings(f.settings); err != nil {
		return err
	}
	spec.Flavors = map[string]string{}
	for _, text := range f.flavors {
		name, flavor, _ := strings.Cut(text, "=")
		if strings.TrimSpace(flavor) == "" {
			return kit.Usagef("--flavor must be ROLE=FLAVOR or POOL=FLAVOR (was %q); for all nodes, use --vm-flavor", text)
		}
		spec.Flavors[strings.TrimSpace(name)] = strings.TrimSpace(flavor)
	}
	changesOptions := setOptions(c, spec)
	if c.Flags().Changed("data-disk-size") && spec.DataDiskGB < 1 {
		return kit.Usagef("--data-disk-size must be at least 1 (was %d)", spec.DataDiskGB)
	}
	changesOutbound := spec.Egress != (types.EgressUpdate{}) || len(spec.Passwords) > 0
	if !f.changesNodes() && !changesOptions && !changesOutbound {
		return kit.Usagef("nothing to change: use at least one flag, such as --set or --trust-bundle")
	}
	return nil
}

// send starts the update, and follows its task.
func (f *updateFlags) send(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster) error {
	task, err := api.Clusters.Update(ctx, cl.ID, f.spec)
	if err != nil {
		return err
	}
	if f.changesNodes() && len(task.Steps) > 0 && task.Steps[0].Options[types.OptionChange] == "" {
		fmt.Fprintln(s.Env.Stderr, "Warning: the nodes stay as they are: they already have these values, or the server is older than v0.6.0")
	}
	if f.noWait && !task.State.Finished() {
		return ClusterTask(ctx, s, task, "Updating", cl.Name, true)
	}
	return s.Tasks.Finish(ctx, task, cl.Name)
}

func (f *updateFlags) changesNodes() bool {
	return len(f.settings)+len(f.spec.Pools) > 0 || f.hasFlavors() || f.spec.DataDiskGB > 0 || f.spec.DataDiskLimitGB != nil
}

func (f *updateFlags) hasFlavors() bool {
	return len(f.flavors) > 0 || f.spec.VMFlavor+f.masterFlavor+f.workerFlavor != ""
}

// confirmFlavors completes the flavors with the names of the type's roles, and asks before nodes are replaced.
func (f *updateFlags) confirmFlavors(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster) error {
	if !f.hasFlavors() {
		return nil
	}
	k, err := KindOf(ctx, api, cl)
	if err != nil {
		return err
	}
	if f.masterFlavor != "" {
		f.spec.Flavors[k.RoleIn(types.GroupControlPlane).Name] = f.masterFlavor
	}
	if f.workerFlavor != "" {
		workers := k.RoleIn(types.GroupWorkers)
		if workers == nil {
			return kit.Usagef("type %s has no workers; use --vm-flavor", k.Type)
		}
		f.spec.Flavors[workers.Name] = f.workerFlavor
	}
	return f.confirmReplacement(ctx, s, api, cl, "replace nodes of cluster "+cl.Name)
}

func (f *updateFlags) confirmReplacement(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster, action string) error {
	d := kit.Destructive{Send: func(api *client.Client) (*types.Task, error) { return api.Clusters.Update(ctx, cl.ID, f.spec) }}
	if err := d.ShowLosses(ctx, s, api); err != nil {
		return err
	}
	return s.Prompt.Confirm(action + " and delete what is stored only on their root disks")
}
