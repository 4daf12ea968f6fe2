package kit

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

// ReadLeniently applies package flagvalue to the flags and arguments of a command and of all below it.
func ReadLeniently(c *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		meant := f
		if of := f.Annotations[aliasAnnotation]; of != nil {
			meant = c.Flags().Lookup(of[0])
		}
		f.Value = flagvalue.Lenient(meant)
	}
	c.Flags().VisitAll(wrap)
	c.PersistentFlags().VisitAll(wrap)
	if run := c.RunE; run != nil {
		c.RunE = func(c *cobra.Command, args []string) error {
			if err := readArguments(c, args); err != nil {
				return err
			}
			return run(c, args)
		}
	}
	for _, child := range c.Commands() {
		ReadLeniently(child)
	}
}

// readArguments rewrites arguments by the rules of their placeholders, of which the last may repeat.
func readArguments(c *cobra.Command, args []string) (err error) {
	placeholders := strings.Fields(c.Use)
	for i := range args {
		if args[i], err = flagvalue.Read(flagvalue.RuleFor(placeholders[min(i+1, len(placeholders)-1)]), args[i]); err != nil {
			return UsageError{Err: err}
		}
	}
	return nil
}

// ParseCount reads an argument or an answer that counts something. name is its name in the error.
func ParseCount(name, text string) (int, error) { return notation.ParseCount(name, text) }
