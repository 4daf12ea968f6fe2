package cli

import (
	"testing"

	"github.com/spf13/cobra"
)

// TestEveryCommandHasExample checks that examples exist. TestHelp in cmd/pleiad checks that they are valid.
func TestEveryCommandHasExample(t *testing.T) {
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		if !c.HasSubCommands() && c.Example == "" {
			t.Errorf("%s has no example", c.CommandPath())
		}
		for _, child := range c.Commands() {
			if child.IsAvailableCommand() {
				check(child)
			}
		}
	}
	check(New(Env{}))
}
