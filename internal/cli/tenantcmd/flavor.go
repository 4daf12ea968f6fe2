package tenantcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

func init() { kit.Register(kit.ForOperators, flavorCommand) }

func flavorCommand(s *kit.Session) *cobra.Command {
	return nouns.Flavors.Command(s, flavorCreate(s), flavorList(s))
}

// flavorList returns a list command with --kind, because flavors of different kinds may have the same name.
func flavorList(s *kit.Session) *cobra.Command {
	var kind string
	ofKind := nouns.Flavors
	ofKind.List = func(c client.Flavors, ctx context.Context, _ string) ([]types.Flavor, error) {
		if kind != "" {
			var err error
			if kind, err = kit.KeywordOf("--kind", kind, flavorKindNames...); err != nil {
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
	c := ofKind.ListCommand(s)
	c.Flags().StringVarP(&kind, "kind", "k", "", "list only flavors of this `KIND`: vm, ephemeral-disk or persistent-disk")
	kit.Must(c.RegisterFlagCompletionFunc("kind", flavorKinds))
	return c
}

var (
	flavorKindNames = []string{types.FlavorVM, types.FlavorEphemeralDisk, types.FlavorPersistentDisk}
	flavorKinds     = cobra.FixedCompletions(flavorKindNames, cobra.ShellCompDirectiveNoFileComp)
)

func flavorCreate(s *kit.Session) *cobra.Command {
	var name, kind, cost string
	var devices []string
	c := &cobra.Command{
		Use: "create", Short: "Create a flavor", Args: kit.Args(0, 0),
		Example: "  pleiad flavor create --name small --kind vm --cost 'vm.cpu 1 COUNT, vm.memory 2 GB'\n" +
			"  pleiad flavor create --name gpu --kind vm --cost 'vm.cpu 8 COUNT, vm.memory 64 GB' --device 10de:20b5=2",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			err := s.Prompt.Ask(
				kit.Question{Flag: "name", Prompt: "Flavor name", Value: &name},
				kit.Question{Flag: "kind", Prompt: "Flavor kind (vm, ephemeral-disk or persistent-disk)", Value: &kind},
				kit.Question{Flag: "cost", Prompt: "Cost (key value unit, …)", Value: &cost})
			if err != nil {
				return err
			}
			lines, err := ParseLines("cost", cost)
			if err != nil {
				return err
			}
			counts, err := model.ParseDevices(devices)
			if err != nil {
				return kit.Usagef("--device: %v; 'pleiad host show HOST' lists the devices", err)
			}
			task, err := api.Flavors.Create(ctx, types.FlavorCreateSpec{Name: name, Kind: kind, Cost: lines, Devices: types.Devices(counts)})
			if err != nil {
				return err
			}
			return nouns.Flavors.Finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the flavor")
	c.Flags().StringVarP(&kind, "kind", "k", "", "`KIND` of the flavor: vm, ephemeral-disk or persistent-disk")
	c.Flags().StringVarP(&cost, "cost", "c", "", "`COST` as KEY VALUE UNIT, comma separated")
	c.Flags().StringSliceVar(&devices, "device", nil, "PCI device for each VM, as `ID[=COUNT]`; may be repeated")
	kit.Must(c.RegisterFlagCompletionFunc("kind", flavorKinds))
	return c
}
