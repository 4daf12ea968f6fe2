package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var clusterKeyColumns = []kit.Column[types.ClusterKey]{
	{"Name", func(k types.ClusterKey) string { return k.Name }},
	{"Generation", func(k types.ClusterKey) string { return strconv.Itoa(k.Generation) }},
	{"State", keyStateText},
	{"Rotated", func(k types.ClusterKey) string { return kit.TimeText(k.StartedTime) }},
	{"Description", func(k types.ClusterKey) string { return k.Description }},
}

func keyStateText(k types.ClusterKey) string {
	switch {
	case k.Stage == types.KeyTrusted && k.Reached:
		return "new one trusted"
	case k.Stage == types.KeyTrusted:
		return "trusting new one"
	case k.Stage == types.KeyUsed && k.Reached:
		return "old one still trusted"
	case k.Stage == types.KeyUsed:
		return "changing to new one"
	case !k.Reached:
		return "dropping old one"
	}
	return "in use"
}

func clusterKeys(s *kit.Session) *cobra.Command {
	list := nouns.Clusters.ObjectCommand(s, "list", "List the keys of a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		keys, err := api.Clusters.Keys(ctx, found.ID)
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, clusterKeyColumns, keys.Items, nil)
	})
	list.Use, list.Example = "list CLUSTER", "  pleiad cluster key list demo"

	rotate := keyCommand(s, types.KeyActionRotate, "Create new keys for a cluster")
	rotate.Long = `Create new keys, and bring them to all nodes, which restart their programs one after the other.
Without a KEY, it takes all. The old keys stay valid until you drop them.

The cluster keeps using a CA that clients verify it with, so that you can first give them the
new one. A key whose rotation is open gets no further successor.`

	use := keyCommand(s, types.KeyActionUse, "Change a cluster to its new CA, and keep trusting the old one")
	use.Long = `Make a cluster use its new keys. Clients that do not have the new CA can no longer connect.
Certificates of the old CA stay valid. "drop" includes this step.`

	drop := keyCommand(s, types.KeyActionDrop, "End the rotation of keys, so that a cluster refuses the old ones")
	drop.Long = `Make a cluster use its new keys, and then refuse all certificates, tokens and passwords of the
old ones. This cannot be undone. Older backups can still be restored.`

	return kit.GroupCommand("key", "Manage the CAs and other keys of clusters", list, rotate, use, drop)
}

// keyWarnings say what a user confirms.
var keyWarnings = map[types.KeyAction]string{
	types.KeyActionRotate: "create new keys for cluster %s, and restart its nodes' programs one after the other",
	types.KeyActionUse:    "cut off the clients of cluster %s that do not have its new CA",
	types.KeyActionDrop:   "cut off the clients of cluster %s that depend on its old keys",
}

func keyCommand(s *kit.Session, action types.KeyAction, short string) *cobra.Command {
	var noWait bool
	c := nouns.Clusters.ObjectCommand(s, string(action), short, func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Confirm(fmt.Sprintf(keyWarnings[action], found.Name)); err != nil {
			return err
		}

		task, err := api.Clusters.RotateKeys(ctx, found.ID, types.KeyRotationSpec{Action: action, Keys: args[1:]})
		if err != nil {
			return err
		}
		if noWait {
			return kit.LeaveRunning(s, task, "Rotating keys of cluster "+found.Name)
		}

		if err := s.Tasks.Finish(ctx, task, found.Name); err != nil {
			return err
		}
		return adviseOnKeys(ctx, s, api, found)
	})

	c.Use, c.Args = string(action)+" CLUSTER [KEY]...", kit.Args(1, 65)
	c.Example = "  pleiad cluster key " + string(action) + " demo\n  pleiad cluster key " + string(action) + " demo ca"
	kit.NoWaitFlag(c, &noWait)
	return c
}

// adviseOnKeys says what is left to the owner.
func adviseOnKeys(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster) error {
	keys, err := api.Clusters.Keys(ctx, cl.ID)
	if err != nil {
		return err
	}

	isOpen := func(k types.ClusterKey) bool { return k.Stage != types.KeyDropped }
	isNewCA := func(k types.ClusterKey) bool { return k.Stage == types.KeyTrusted && k.Certificates != "" }
	if slices.ContainsFunc(keys.Items, isNewCA) {
		s.Out.Say("Give your clients the new CA now: \"pleiad cluster ca %s\" prints both.", cl.Name)
	}
	if slices.ContainsFunc(keys.Items, isOpen) {
		s.Out.Say("The old keys are still valid. Once no client needs them, run \"pleiad cluster key drop %s\".", cl.Name)
	}
	return nil
}
