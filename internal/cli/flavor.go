package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

var flavors = resource[types.Flavor, client.Flavors]{
	noun: "flavor", short: "Manage the sizes of VMs and disks", example: "small",
	client: func(c *client.Client) client.Flavors { return c.Flavors },
	ref:    func(f types.Flavor) ref { return ref{f.ID, f.Name} },
	columns: []column[types.Flavor]{
		{"ID", func(f types.Flavor) string { return f.ID }},
		{"Name", func(f types.Flavor) string { return f.Name }},
		{"Kind", func(f types.Flavor) string { return f.Kind }},
		{"Cost", func(f types.Flavor) string {
			if len(f.Devices) > 0 {
				return quotaText(f.Cost) + ", " + devicesText(f.Devices)
			}
			return quotaText(f.Cost)
		}},
	},
	scripted: map[string]func(types.Flavor) string{
		"Cost": func(v types.Flavor) string { return scriptedQuota(v.Cost) },
	},
	list:   all(client.Flavors.List),
	get:    client.Flavors.Get,
	remove: client.Flavors.Delete,
	tasks:  client.Flavors.Tasks,
}

func init() { register(forOperators, flavorCommand) }

func flavorCommand(s *session) *cobra.Command {
	return flavors.command(s, flavorCreate(s), flavorList(s))
}

// flavorList returns a list command with --kind, because flavors of different kinds may have the same name.
func flavorList(s *session) *cobra.Command {
	var kind string
	ofKind := flavors
	ofKind.list = func(c client.Flavors, ctx context.Context, _ string) ([]types.Flavor, error) {
		if kind != "" {
			var err error
			if kind, err = keywordOf("--kind", kind, flavorKindNames...); err != nil {
				return nil, err
			}
		}
		all, err := c.List(ctx)
		kept := []types.Flavor{}
		for _, f := range all {
			if kind == "" || f.Kind == kind {
				kept = append(kept, f)
			}
		}
		return kept, err
	}
	c := ofKind.listCommand(s)
	c.Flags().StringVarP(&kind, "kind", "k", "", "list only flavors of this `KIND`: vm, ephemeral-disk or persistent-disk")
	must(c.RegisterFlagCompletionFunc("kind", flavorKinds))
	return c
}

var (
	flavorKindNames = []string{types.FlavorVM, types.FlavorEphemeralDisk, types.FlavorPersistentDisk}
	flavorKinds     = cobra.FixedCompletions(flavorKindNames, cobra.ShellCompDirectiveNoFileComp)
)

func flavorCreate(s *session) *cobra.Command {
	var name, kind, cost string
	var devices []string
	c := &cobra.Command{
		Use: "create", Short: "Create a flavor", Args: args(0, 0),
		Example: "  pleiad flavor create --name small --kind vm --cost 'vm.cpu 1 COUNT, vm.memory 2 GB'\n" +
			"  pleiad flavor create --name gpu --kind vm --cost 'vm.cpu 8 COUNT, vm.memory 64 GB' --device 10de:20b5=2",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			err := s.prompt.ask(
				question{flag: "name", prompt: "Flavor name", value: &name},
				question{flag: "kind", prompt: "Flavor kind (vm, ephemeral-disk or persistent-disk)", value: &kind},
				question{flag: "cost", prompt: "Cost (key value unit, …)", value: &cost})
			if err != nil {
				return err
			}
			lines, err := parseLines("cost", cost)
			if err != nil {
				return err
			}
			counts, err := model.ParseDevices(devices)
			if err != nil {
				return usagef("--device: %v; 'pleiad host show HOST' lists the devices", err)
			}
			task, err := api.Flavors.Create(ctx, types.FlavorCreateSpec{Name: name, Kind: kind, Cost: lines, Devices: types.Devices(counts)})
			if err != nil {
				return err
			}
			return flavors.finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the flavor")
	c.Flags().StringVarP(&kind, "kind", "k", "", "`KIND` of the flavor: vm, ephemeral-disk or persistent-disk")
	c.Flags().StringVarP(&cost, "cost", "c", "", "`COST` as KEY VALUE UNIT, comma separated")
	c.Flags().StringSliceVar(&devices, "device", nil, "PCI device for each VM, as `ID[=COUNT]`; may be repeated")
	must(c.RegisterFlagCompletionFunc("kind", flavorKinds))
	return c
}

func devicesText(d types.Devices) string { return model.Devices(d).String() }
