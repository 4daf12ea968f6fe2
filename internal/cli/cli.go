package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/guess"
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

// Run runs a command line (without the program's name) and returns its exit code. It prints
// errors to env.Stderr. extra are additional commands for operators.
//
// Run does not catch signals, so an interrupt ends a question or a short command at once.
// Commands that have to clean up catch signals themselves.
func Run(ctx context.Context, env Env, args []string, extra ...*cobra.Command) int {
	code, meant := execute(ctx, env, args, extra, true)
	if meant == nil {
		return code
	}

	fmt.Fprint(env.Stderr, noteOn(*meant))
	code, _ = execute(ctx, env, meant.Args, nil, false)
	return code
}

// execute runs a command line. If that does not work as typed, it can return a guess to run instead.
func execute(ctx context.Context, env Env, args []string, extra []*cobra.Command, mayGuess bool) (code int, meant *guess.Guess) {
	root, s := newRoot(env, extra)
	defer s.close()
	readLeniently(root)
	root.SetArgs(args)

	start := time.Now()
	cmd, err := root.ExecuteContextC(ctx)

	guesses := guessesFor(s, cmd, args, err)
	if mayGuess && mayRun(guesses) && !slices.ContainsFunc(extra, guesses[0].IsIn) {
		return 0, &guesses[0]
	}

	code = s.report(cmd, withGuesses(err, guesses))
	s.log.recordExit(cmd, time.Since(start), code, err)
	return code, nil
}

// New returns the root command, e.g. to generate documentation. Executing it
// returns errors without printing them.
func New(env Env, extra ...*cobra.Command) *cobra.Command {
	root, _ := newRoot(env, extra)
	return root
}

func newRoot(env Env, extra []*cobra.Command) (*cobra.Command, *session) {
	if env.Getenv == nil {
		env.Getenv = os.Getenv
	}
	if env.Version == "" {
		env.Version = buildVersion()
	}
	s := newSession(env)
	root := &cobra.Command{
		Use:     "pleiad",
		Short:   "Create and manage self-service clusters",
		Version: env.Version,
		Long: `Pleiad turns hypervisor hosts into self-service clusters, of Kubernetes or of any other kind.

Is the server new? "pleiad setup" leads you from there to your first cluster.

To use a server that is set up, choose it with "pleiad target set URL" and log in with
"pleiad target login". "pleiad status" then shows what needs attention.`,
		Example: `  sudo pleiad setup
  pleiad cluster create --name demo --type KUBERNETES --worker-count 2
  pleiad cluster kubeconfig demo --merge`,
		SilenceErrors:    true,
		SilenceUsage:     true,
		TraverseChildren: true, // -n, -l and -d mean different things before and after the subcommand
		Args:             cobra.ArbitraryArgs,
		RunE:             runGroup,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if err := errors.Join(checkRefused(c), resolveAliases(c)); err != nil {
				return err
			}
			return s.begin()
		},
	}
	root.SetIn(env.Stdin)
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	root.SetUsageFunc(printUsage)
	// Photon's flags have underscores in some versions and hyphens in others.
	root.SetGlobalNormalizationFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(strings.ReplaceAll(name, "_", "-"))
	})
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{Err: err} })

	// These shorthands exist only on the root, as in Photon: subcommands use -n, -l and -d for flags of their own.
	const nonInteractive = "ask no questions; print only ids and tab-separated lines, for scripts"
	root.Flags().BoolVarP(&s.flags.nonInteractive, "non-interactive", "n", false, nonInteractive)
	root.Flags().StringVarP(&s.flags.logFile, "log-file", "l", "", "append a log of commands and tasks to `FILE`")
	root.Flags().BoolVarP(&s.flags.detail, "detail", "d", false, "print the target, tenant and project first")
	root.PersistentFlags().StringVarP(&s.flags.output, "output", "o", "", "print as `FORMAT`: json, yaml, table, or wide for a table with all columns")
	root.PersistentFlags().BoolVarP(&s.flags.yes, "yes", "y", false, "confirm the loss of data without being asked")
	root.PersistentFlags().BoolVar(&s.flags.nonInteractive, "non-interactive", false, nonInteractive)
	formats := cobra.FixedCompletions([]string{"json", "yaml", "table", "wide"}, cobra.ShellCompDirectiveNoFileComp)
	must(root.RegisterFlagCompletionFunc("output", formats))

	// Each group lists its nouns in the API's order, then its other commands. The help sorts them by name.
	addCommands(root, s, extra)
	addDefaultExamples(root)
	root.AddCommand(helpTopics()...)
	return root, s
}

// The groups of commands in the help, by who uses them.
const (
	forTenants   = "tenants"
	forOperators = "operators"
	forEveryone  = "everyone"
)

// commands has the constructors of the top-level commands, by group.
var commands = map[string][]func(*session) *cobra.Command{}

// register adds a top-level command. Each noun's file calls it from init.
func register(group string, command func(*session) *cobra.Command) {
	commands[group] = append(commands[group], command)
}

// addCommands adds the registered commands to root, and the extra ones for operators.
func addCommands(root *cobra.Command, s *session, extra []*cobra.Command) {
	add := func(group string, c *cobra.Command) {
		c.GroupID = group
		root.AddCommand(c)
	}
	for _, group := range []string{forTenants, forOperators, forEveryone} {
		root.AddGroup(&cobra.Group{ID: group, Title: "Commands for " + group + ":"})
		for _, command := range commands[group] {
			add(group, command(s))
		}
	}
	addWatchFlags(s, root)
	acceptNames(root)
	for _, c := range extra {
		add(forOperators, c)
	}
	root.SetCompletionCommandGroupID(forEveryone)
	root.SetHelpCommandGroupID(forEveryone)
}

// groupCommand returns a command that only contains others.
func groupCommand(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: cobra.ArbitraryArgs, RunE: runGroup}
	c.AddCommand(children...)
	return c
}

// runGroup runs a command that only contains others: it prints the help, or
// reports an argument as an unknown command.
func runGroup(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return unknownCommandError{parent: c.CommandPath(), name: args[0]}
}

// usageError means that the command line is wrong or incomplete.
type usageError = clierr.UsageError

func usagef(format string, args ...any) error { return clierr.Usagef(format, args...) }

type unknownCommandError struct{ parent, name string }

func (e unknownCommandError) Error() string {
	return fmt.Sprintf("unknown command %q for %q", e.name, e.parent)
}

// errCancelled means that the user answered "no". The command did nothing, and that is not a failure.
var errCancelled = errors.New("cancelled")

// must panics on errors that only a bug in this package can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// args returns a check that a command has min to max arguments.
func args(min, max int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		switch {
		case len(args) < min:
			return usagef("insufficient arguments: expected %d, provided %d\nUsage: %s", min, len(args), c.UseLine())
		case len(args) > max:
			return usagef("unknown arguments: %s\nUsage: %s", strings.Join(args[max:], " "), c.UseLine())
		}
		return nil
	}
}

func buildVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	version := info.Main.Version
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" && version == "(devel)" {
			version = "devel-" + setting.Value[:min(12, len(setting.Value))]
		}
	}
	return version
}
