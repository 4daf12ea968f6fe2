package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

// readLeniently applies package flagvalue to the flags of a command and of all below it.
func readLeniently(c *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		meant := f
		if of := f.Annotations[aliasAnnotation]; of != nil {
			meant = c.Flags().Lookup(of[0])
		}
		f.Value = flagvalue.Lenient(meant)
	}
	c.Flags().VisitAll(wrap)
	c.PersistentFlags().VisitAll(wrap)
	for _, child := range c.Commands() {
		readLeniently(child)
	}
}

// parseCount reads an argument or an answer that counts something. name is its name in the error.
func parseCount(name, text string) (int, error) { return notation.ParseCount(name, text) }
