package systemcmd

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForOperators, sealKeyCommand) }

func sealKeyCommand(s *kit.Session) *cobra.Command {
	return kit.GroupCommand("seal-key", "Manage the keys that encrypt the store", sealKeyList(s), sealKeyAdd(s), sealKeyRetire(s))
}

func sealKeyList(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the keys and the number of values that each one seals", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			keys, err := api.System.SealKeys(ctx)
			if err != nil {
				return err
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(keys)
			}
			err = kit.PrintList(s.Out, []kit.Column[types.SealKey]{
				{"ID", func(k types.SealKey) string { return k.ID }},
				{"Use", func(k types.SealKey) string { return keyUse(keys, k) }},
				{"Values", func(k types.SealKey) string { return strconv.Itoa(k.Values) }},
				{"In key file", func(k types.SealKey) string { return strconv.FormatBool(k.InFile) }},
			}, keys.Keys, nil)
			for _, server := range keys.Pending {
				s.Out.Say("Server %s does not have key %s", server, keys.Wanted)
			}
			return err
		}),
	}
}

// keyUse describes what a key is currently used for.
func keyUse(keys *types.SealKeys, k types.SealKey) string {
	switch {
	case k.ID == keys.InUse:
		return "seals"
	case k.ID == keys.Wanted:
		return "will seal"
	case k.Values > 0:
		return "opens"
	}
	return "unused: can be retired"
}
