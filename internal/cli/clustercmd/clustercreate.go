package clustercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// ClusterFlags are the flags of "cluster create" that need parsing.
type ClusterFlags struct {
	Shape                 ShapeFlags
	converged             bool
	Subnet, image, etcdOf string
	backup                string
	additionalSubnets     string
	properties            map[string]*string // by name of the property
	egress                EgressFlags
	addOns                AddOnFlags
	imports               importFlags
	noWait, dryRun        bool
}

// propertyFlags are flags of Photon's that set extended properties. They are hidden:
// Pleiad uses master_ip and container_network, and only stores the others.
var propertyFlags = []struct{ flag, property string }{
	{"dns", "dns"}, {"gateway", "gateway"}, {"netmask", "netmask"},
	{"master-ip", "master_ip"}, {"master-ip2", "master_ip2"}, {"container-network", "container_network"},
	{"zookeeper1", "zookeeper_ip1"}, {"zookeeper2", "zookeeper_ip2"}, {"zookeeper3", "zookeeper_ip3"},
	{"etcd1", "etcd_ip1"}, {"etcd2", "etcd_ip2"}, {"etcd3", "etcd_ip3"},
}

func clusterCreate(s *kit.Session) *cobra.Command {
	var spec types.ClusterCreateSpec
	flags := ClusterFlags{properties: map[string]*string{}}
	c := &cobra.Command{
		Use: "create", Short: "Create a cluster", Args: kit.Args(0, 0),
		Long: `Create a cluster and wait until it is ready. "pleiad kind show TYPE" lists the roles and the
settings of a type, with their defaults.`,
		Example: `  pleiad cluster create --name demo --type KUBERNETES --worker-count 2
  pleiad cluster create --name prod --type KUBERNETES --worker-count 5 --control-plane 3 --anti-affinity strict
  pleiad cluster create --name jobs --type MYKIND --role server=3 --set logLevel=debug`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
		project, err := s.Scope.Project(ctx)
		if err != nil {
			return kit.ExplainMissing(ctx, api, spec.Type, err)
		}
		if err := flags.fill(ctx, s, c, &spec); err != nil {
			return err
		}
		if err := flags.imports.readForCreate(s.Prompt, flags.Shape.Kind); err != nil {
			return err
		}
		setOptions(c, &spec)
		if flags.dryRun {
			return previewCluster(ctx, s, api, project.ID, spec, flags.Shape.Kind)
		}
		if err := announceCopy(ctx, s, api, project.ID, spec); err != nil {
			return err
		}

		task, err := api.Clusters.Create(ctx, project.ID, spec)
		if err != nil {
			return err
		}
		warnOfNewCluster(ctx, s, api, task.Entity.ID)
		if err := ClusterTask(ctx, s, task, "Creating", spec.Name, flags.noWait); err != nil {
			return err
		}
		if !flags.noWait && spec.BackupID != "" {
			if err := AwaitVolumes(ctx, s, task.Entity.ID, false); err != nil {
				return err
			}
		}
		if flags.imports.source != "" {
			if err := flags.imports.run(ctx, s, api, kit.Ref{ID: task.Entity.ID, Name: spec.Name}); err != nil {
				fmt.Fprintf(s.Env.Stderr, "Cluster %s exists. To try the import again, see \"pleiad cluster import --help\".\n", spec.Name)
				return err
			}
		}
		if !flags.noWait && s.Out.Format == kit.FormatTable {
			fmt.Fprintln(s.Env.Stderr, "To use it, run:", useCommand(s, c, flags.Shape.Kind, spec.Name))
			fmt.Fprintln(s.Env.Stderr, "For its addresses, size and backups, run:", withScope(c, "pleiad cluster show "+spec.Name))
		}
		return nil
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the cluster")
	})
	addClusterFlags(s, c, &flags, &spec)
	kit.FlagGroup(c, "Options", addOptionFlags)
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVar(&flags.backup, "from-backup", "", "`ID|NAME` of a backup to start from; the cluster is like its original, except for the flags that you pass")
		f.String("time", "", RestoreTimeHelp+"; --from-backup can then name a cluster")
		f.BoolVar(&flags.dryRun, "dry-run", false, "show the nodes, their cost and everything that is missing, and create nothing")
	})
	kit.NoWaitFlag(c, &flags.noWait)
	flags.imports.addToCreate(c)
	c.Flags().BoolVar(&spec.Cold, "cold", false, "build the cluster even if a warm one fits")
	kit.FlagGroup(c, "Network", func(f *pflag.FlagSet) {
		f.StringVar(&spec.EndpointIP, "endpoint-ip", "", "`ADDRESS` of the cluster's API (default: a free address of the subnet)")
	})
	kit.FlagGroup(c, "Separate etcd", func(f *pflag.FlagSet) {
		f.StringVar(&flags.etcdOf, "etcd-of", "", "`ID|NAME` of a cluster whose etcd nodes to share")
	})
	s.Scope.AddFlags(c, kit.InProject)
	nouns.ClusterBackups.CompleteFlag(s, c, "from-backup")
	nouns.Clusters.CompleteFlag(s, c, "etcd-of")
	addPhotonFlags(c, flags.properties, &spec)
	return c
}

// addClusterFlags adds the flags that describe both a new cluster and those of a warm pool.
func addClusterFlags(s *kit.Session, c *cobra.Command, flags *ClusterFlags, spec *types.ClusterCreateSpec) {
	flags.Shape.add(s, c, spec)
	kit.FlagGroup(c, "Nodes", func(f *pflag.FlagSet) {
		f.StringVarP(&spec.VMFlavor, "vm-flavor", "v", "", "`FLAVOR` of all nodes")
		f.StringVarP(&spec.ControlPlaneFlavor, "master-vm-flavor", "m", "", "`FLAVOR` of the control plane nodes (default: --vm-flavor)")
		f.StringVarP(&spec.WorkerFlavor, "worker-vm-flavor", "W", "", "`FLAVOR` of the workers (default: --vm-flavor)")
		f.StringVarP(&spec.DiskFlavor, "disk-flavor", "d", "", "`FLAVOR` of the nodes' disks")
		f.IntVar(&spec.DiskSizeGB, "disk-size", 0, "size of each node's root disk in `GB` (default 8)")
		f.IntVar(&spec.DataDiskGB, "data-disk-size", 0, "size of the data disks in `GB`, for roles that have one (default: that of the role)")
		f.StringVarP(&flags.image, "image-id", "i", "", "`ID|NAME` of the node image (default: the one that the cluster type is enabled with)")
		f.StringVar(&spec.Version, "version", "", "required `VERSION` of the cluster software (default: the version of the image)")
		f.StringVar(&spec.AntiAffinity, "anti-affinity", "", "`MODE`: strict never places two nodes of a role on the same host; preferred avoids it (default preferred)")
		f.BoolVar(&flags.converged, "converged", false, "run workloads on the control plane nodes, too")
	})
	flags.addOns.add(s, c)
	kit.FlagGroup(c, "Network", func(f *pflag.FlagSet) {
		f.StringVarP(&flags.Subnet, "subnet-id", "w", "", "`ID|NAME` of the nodes' subnet (default: the default subnet)")
		f.StringVar(&flags.additionalSubnets, "additional-subnets", "", "`SUBNETS` for further interfaces of the nodes, comma separated")
		f.StringVar(&spec.PodCIDR, "pod-cidr", "", "`CIDR` of the pod network")
		f.StringVar(&spec.ServiceCIDR, "service-cidr", "", "`CIDR` of the service network")
		f.StringVar(&flags.Shape.cni, "cni", "", "`PLUGIN` for the network of Kubernetes' pods: flannel, or none to install your own (default flannel)")
	})
	kit.FlagGroup(c, "Separate etcd", func(f *pflag.FlagSet) {
		f.IntVar(&spec.EtcdCount, "etcd", 0, "`NUMBER` of separate etcd nodes: 1, 3 or 5 (default: run etcd on the control plane)")
		f.StringVar(&spec.EtcdFlavor, "etcd-vm-flavor", "", "`FLAVOR` of the etcd nodes")
	})
	flags.egress.Add(c, "Outbound access")

	kit.Must(c.RegisterFlagCompletionFunc("anti-affinity", cobra.FixedCompletions([]string{"strict", "preferred"}, cobra.ShellCompDirectiveNoFileComp)))
	kit.Must(c.RegisterFlagCompletionFunc("cni", cobra.FixedCompletions([]string{"flannel", "none"}, cobra.ShellCompDirectiveNoFileComp)))
	nouns.Subnets.CompleteFlag(s, c, "subnet-id")
	nouns.Subnets.CompleteFlag(s, c, "additional-subnets")
	nouns.Images.CompleteFlag(s, c, "image-id")
	for _, flavor := range []string{"vm-flavor", "disk-flavor", "master-vm-flavor", "worker-vm-flavor", "etcd-vm-flavor"} {
		nouns.Flavors.CompleteFlag(s, c, flavor)
	}
}

// addPhotonFlags adds the flags that "cluster create" has only for compatibility with Photon.
func addPhotonFlags(c *cobra.Command, properties map[string]*string, spec *types.ClusterCreateSpec) {
	kit.Alias(c, "worker-count", "slave-count/s")
	kit.Alias(c, "control-plane", "number-of-masters")
	kit.Alias(c, "etcd", "number-of-etcds")
	kit.Alias(c, "subnet-id", "network-id")
	kit.Alias(c, "endpoint-ip", "load-balancer-ip")
	for _, p := range propertyFlags {
		properties[p.property] = c.Flags().String(p.flag, "", "extended property "+p.property)
		kit.Must(c.Flags().MarkHidden(p.flag))
	}
	c.Flags().IntVar(&spec.WorkerBatchExpansionSize, "batchSize", 0, "no effect: all workers are created at once")
	kit.Must(c.Flags().MarkHidden("batchSize"))
	kit.Refuse(c, "Nodes run no SSH server; an agent manages them", "ssh-key")
	kit.Refuse(c, "Only Harbor needs it, which Pleiad does not offer", "admin-password")
}

// fill asks for missing values, parses the flags into a spec, and replaces names with ids.
func (f *ClusterFlags) fill(ctx context.Context, s *kit.Session, c *cobra.Command, spec *types.ClusterCreateSpec) error {
	if c.Flags().Changed("wait-for-ready") && c.Flags().Changed("no-wait") {
		return kit.Usagef("--wait-for-ready and --no-wait exclude each other")
	}
	if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Cluster name", Value: &spec.Name}); err != nil {
		return err
	}
	if err := fillBackup(ctx, s, c, f.backup, spec); err != nil {
		return err
	}
	if err := f.Shape.fill(ctx, s, c, spec); err != nil {
		return err
	}
	if c.Flags().Changed("converged") {
		spec.Converged = &f.converged
	}
	f.addOns.Fill(spec)
	egress, err := f.egress.Update(c, types.Egress{})
	if err != nil {
		return err
	}
	if spec.Egress, err = updatedEgress(types.Egress{}, egress); err != nil {
		return err
	}
	if spec.BackupID != "" {
		if spec.Omit, err = omitted(c, egress); err != nil {
			return err
		}
	}
	if spec.Passwords, err = f.egress.Passwords(s.Prompt); err != nil {
		return err
	}
	for _, name := range kit.SplitList(f.additionalSubnets) {
		subnet, err := nouns.Subnets.Resolve(ctx, s, name)
		if err != nil {
			return err
		}
		spec.AdditionalSubnetIDs = append(spec.AdditionalSubnetIDs, subnet.ID)
	}
	for _, named := range []struct {
		value   string
		resolve func(context.Context, *kit.Session, string) (kit.Ref, error)
		id      *string
	}{
		{f.Subnet, nouns.Subnets.Resolve, &spec.SubnetID}, {f.image, nouns.Images.Resolve, &spec.ImageID},
		{f.etcdOf, nouns.Clusters.Resolve, &spec.EtcdClusterID},
	} {
		if named.value == "" {
			continue
		}
		found, err := named.resolve(ctx, s, named.value)
		if err != nil {
			return err
		}
		*named.id = found.ID
	}
	spec.ExtendedProperties = map[string]string{}
	for property, value := range f.properties {
		if *value != "" {
			spec.ExtendedProperties[property] = *value
		}
	}
	return nil
}

// useCommand returns the command with which the user reaches a new cluster.
func useCommand(s *kit.Session, c *cobra.Command, k *types.ClusterKind, cluster string) string {
	if k != nil && len(k.Client.Command) > 0 {
		return withScope(c, "pleiad cluster connect "+cluster)
	}

	shell := kit.ThisMachine(s.Env.Getenv).Shell(kit.ParentProgram())
	return shell.Evaluate(envCommand(c, cluster))
}
