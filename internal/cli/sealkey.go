package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

func init() { register(forOperators, sealKeyCommand) }

func sealKeyCommand(s *session) *cobra.Command {
	return groupCommand("seal-key", "Manage the keys that encrypt the store", sealKeyList(s), sealKeyAdd(s), sealKeyRetire(s))
}

func sealKeyList(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the keys and the number of values that each one seals", Args: args(0, 0),
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			keys, err := api.System.SealKeys(ctx)
			if err != nil {
				return err
			}
			if s.out.format.structured() {
				return s.out.printDocument(keys)
			}
			err = printList(s.out, []column[types.SealKey]{
				{"ID", func(k types.SealKey) string { return k.ID }},
				{"Use", func(k types.SealKey) string { return keyUse(keys, k) }},
				{"Values", func(k types.SealKey) string { return strconv.Itoa(k.Values) }},
				{"In key file", func(k types.SealKey) string { return strconv.FormatBool(k.InFile) }},
			}, keys.Keys, nil)
			for _, server := range keys.Pending {
				s.out.say("Server %s does not have key %s", server, keys.Wanted)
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
