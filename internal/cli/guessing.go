package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/guess"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// guessesFor returns what a user may mean by a command line that a command has refused before it did anything.
func guessesFor(s *kit.Session, cmd *cobra.Command, args []string, err error) []guess.Guess {
	_, isUnknown := errors.AsType[kit.UnknownCommandError](err)
	_, hasUnknownFlag := errors.AsType[*pflag.NotExistError](err)
	if isUnknown || err != nil && !s.HasBegun && (hasUnknownFlag || hasSurplus(cmd)) {
		return guess.For(cmd, args)
	}
	return nil
}

// hasSurplus reports whether a command has refused its arguments, but would take fewer of them.
func hasSurplus(c *cobra.Command) bool {
	args := c.Flags().Args()
	if c.ValidateArgs(args) == nil {
		return false
	}

	for n := range args {
		if c.ValidateArgs(args[:n]) == nil {
			return true
		}
	}
	return false
}

// mayRun reports whether the best guess runs without more ado. A script gets the error, as it always has.
func mayRun(guesses []guess.Guess) bool {
	return len(guesses) > 0 && guesses[0].Safe && !slices.Contains(guesses[0].Args, "--non-interactive") && guesses[0].Args[0] != "-n"
}

// noteOn tells people which command runs in place of theirs.
func noteOn(g guess.Guess) string {
	return fmt.Sprintf("Note: running \"%s\"%s\n", kit.Printable(g.String()), remarksOn(g))
}

// withGuesses adds the next action to the error for a command line that does not work.
func withGuesses(err error, guesses []guess.Guess) error {
	switch {
	case len(guesses) == 1:
		return kit.WithAction(err, fmt.Sprintf("did you mean \"%s\"?%s", guesses[0], remarksOn(guesses[0])))
	case len(guesses) > 1:
		return kit.WithAction(err, "did you mean one of these?\n"+kit.Joined(guesses, "\n", func(g guess.Guess) string {
			return fmt.Sprintf("  %s\n      %s%s", g, g.Summary, remarksOn(g))
		}))
	}
	return err
}

func remarksOn(g guess.Guess) string {
	if len(g.Remarks) == 0 {
		return ""
	}
	return " (" + strings.Join(g.Remarks, "; ") + ")"
}
