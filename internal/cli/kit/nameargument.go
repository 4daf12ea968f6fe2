package kit

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/input"
)

// AcceptNames lets each command below parent that creates an object with --name take the name as an argument too.
func AcceptNames(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		AcceptNames(c)
		if c.Use != "create" || c.Flags().Lookup("name") == nil {
			continue
		}

		refuse, run := c.Args, c.RunE
		c.Use = "create [NAME]"
		c.Args = func(c *cobra.Command, args []string) error {
			if len(args) == 1 && isName(args[0]) && !c.Flags().Changed("name") {
				return nil
			}
			return refuse(c, args)
		}
		c.RunE = func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				if err := c.Flags().Set("name", args[0]); err != nil {
					return UsageError{Err: err}
				}
			}
			return run(c, nil)
		}
	}
}

// isName tells a name from a request for help, and from the value in "--converged false".
func isName(word string) bool {
	_, err := input.Bool(word)
	return err != nil && !strings.EqualFold(word, "help")
}
