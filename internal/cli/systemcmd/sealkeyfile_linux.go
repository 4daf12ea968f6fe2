package systemcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/store"
)

func sealKeyAdd(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "add KEYFILE", Short: "Add a new key to a server's key file", Args: kit.Args(1, 1),
		Long: `Add a new key to a server's key file. The server notices the change by itself.

If several servers share an etcd, copy the file to all of them. As soon as each server has
the new key, they seal with it and re-encrypt the existing values. "pleiad seal-key list"
shows the progress. Store a copy of the new file with your copy of the old one.`,
		Example: "  pleiad seal-key add /var/lib/pleiad/server/seal.key",
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := store.AddKey(args[0])
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(s.Out.W, id)
			return err
		},
	}
}

func sealKeyRetire(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "retire ID KEYFILE", Short: "Remove an unused key from a server's key file", Args: kit.Args(2, 2),
		Long: `Remove an unused key from a server's key file, after asking the server whether any value
is still sealed with it. Backups from the time when the key was in use still need it: keep
a copy with them.`,
		Example: "  pleiad seal-key retire 1a2b3c4d /var/lib/pleiad/server/seal.key",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			id, err := store.ParseKeyID(args[0])
			if err != nil {
				return kit.UsageError{Err: err}
			}
			keys, err := api.System.SealKeys(ctx)
			if err != nil {
				return err
			}
			i := slices.IndexFunc(keys.Keys, func(k types.SealKey) bool { return k.ID == id.String() })
			switch {
			case id.String() == keys.InUse:
				return fmt.Errorf("key %s is in use; add another one first with \"pleiad seal-key add\"", id)
			case i >= 0 && keys.Keys[i].Values > 0:
				return fmt.Errorf("%d values are still sealed with key %s; wait until \"pleiad seal-key list\" shows none", keys.Keys[i].Values, id)
			}
			if err := store.RetireKey(args[1], id); err != nil {
				return err
			}
			s.Out.Say("Removed key %s from %s. Keep a copy as long as you keep backups that were made with it.", id, args[1])
			return nil
		}),
	}
}
