package kit

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/clierr"
)

// Exit codes of Run. The help topic exit-codes explains them.
const (
	ExitOK             = 0
	ExitError          = 1
	ExitUsage          = 2
	ExitUnknownCommand = 3
	ExitUnhealthy      = 4
	ExitDifferent      = 5
)

// Env is the environment of a command line.
type Env struct {
	// Stdin is where answers come from. The CLI asks questions only if it is a terminal or, as in
	// tests, not a file.
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	// Getenv reads the environment; nil means os.Getenv.
	Getenv func(string) string
	// Version is the version of the program; empty means that of the build.
	Version string
}

// The groups of commands in the help, by who uses them.
const (
	ForTenants   = "tenants"
	ForOperators = "operators"
	ForEveryone  = "everyone"
)

// commands has the constructors of the top-level commands by group, and subcommands has further ones by noun.
var commands, subcommands = map[string][]func(*Session) *cobra.Command{}, map[string][]func(*Session) *cobra.Command{}

// Register adds a top-level command. Each noun's file calls it from init.
func Register(group string, command func(*Session) *cobra.Command) {
	commands[group] = append(commands[group], command)
}

// RegisterBelow adds a command to a noun whose own package cannot import it.
func RegisterBelow(noun string, command func(*Session) *cobra.Command) {
	subcommands[noun] = append(subcommands[noun], command)
}

// Registered returns the top-level commands of a group.
func Registered(s *Session, group string) (all []*cobra.Command) {
	for _, command := range commands[group] {
		c := command(s)
		for _, subcommand := range subcommands[c.Name()] {
			c.AddCommand(subcommand(s))
		}
		all = append(all, c)
	}
	return all
}

// GroupCommand returns a command that only contains others.
func GroupCommand(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: cobra.ArbitraryArgs, RunE: RunGroup}
	c.AddCommand(children...)
	return c
}

// RunGroup runs a command that only contains others: it prints the help, or
// reports an argument as an unknown command.
func RunGroup(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return UnknownCommandError{parent: c.CommandPath(), name: args[0]}
}

// UsageError means that the command line is wrong or incomplete.
type UsageError = clierr.UsageError

func Usagef(format string, args ...any) error { return clierr.Usagef(format, args...) }

type UnknownCommandError struct{ parent, name string }

func (e UnknownCommandError) Error() string {
	return fmt.Sprintf("unknown command %q for %q", e.name, e.parent)
}

// ErrCancelled means that the user answered "no". The command did nothing, and that is not a failure.
var ErrCancelled = errors.New("cancelled")

// Must panics on errors that only a bug in this package can cause.
func Must(err error) {
	if err != nil {
		panic(err)
	}
}

// Args returns a check that a command has min to max arguments.
func Args(min, max int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		switch {
		case len(args) < min:
			return Usagef("insufficient arguments: expected %d, provided %d\nUsage: %s", min, len(args), c.UseLine())
		case len(args) > max:
			return Usagef("unknown arguments: %s\nUsage: %s", strings.Join(args[max:], " "), c.UseLine())
		}
		return nil
	}
}
