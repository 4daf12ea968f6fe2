package clustercmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

// drainFlags are the flags of the commands that remove nodes.
type drainFlags struct {
	command *cobra.Command
	force   bool
	timeout time.Duration
}

func (d *drainFlags) add(c *cobra.Command) {
	d.command = c
	c.Flags().DurationVar(&d.timeout, "drain-timeout", 0, "`DURATION` to wait for the drain of a node before the task fails (default: 30m)")
	c.Flags().BoolVar(&d.force, "force", false, "ignore disruption budgets")
}

// options validates the flags.
func (d *drainFlags) options() (types.DrainOptions, error) {
	if d.command.Flags().Changed("drain-timeout") && (d.timeout < time.Second || d.timeout > model.MaxDrainTimeout) {
		return types.DrainOptions{}, kit.Usagef("--drain-timeout must be 1s to %.0fh (was %s)", model.MaxDrainTimeout.Hours(), d.timeout)
	}
	return types.DrainOptions{Force: d.force, TimeoutSeconds: int(d.timeout.Seconds())}, nil
}

// confirmed is like options, but asks before the action ignores disruption budgets.
func (d *drainFlags) confirmed(s *kit.Session, action string) (types.DrainOptions, error) {
	o, err := d.options()
	if err == nil && o.Force {
		err = s.Prompt.Confirm(action + " and remove nodes by force, which ignores the disruption budgets of pods, and does not let sharded data move first")
	}
	return o, err
}
