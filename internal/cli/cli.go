package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/guess"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// Env is the environment of a command line.
type Env = kit.Env

// Exit codes of Run.
const (
	ExitOK             = kit.ExitOK
	ExitError          = kit.ExitError
	ExitUsage          = kit.ExitUsage
	ExitUnknownCommand = kit.ExitUnknownCommand
	ExitUnhealthy      = kit.ExitUnhealthy
	ExitDifferent      = kit.ExitDifferent
)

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
	defer s.Close()
	kit.ReadLeniently(root)
	root.SetArgs(args)

	start := time.Now()
	cmd, err := root.ExecuteContextC(ctx)

	guesses := guessesFor(s, cmd, args, err)
	if mayGuess && mayRun(guesses) && !slices.ContainsFunc(extra, guesses[0].IsIn) {
		return 0, &guesses[0]
	}

	code = s.Report(cmd, withGuesses(err, guesses))
	s.Log.RecordExit(cmd, time.Since(start), code, err)
	return code, nil
}

// New returns the root command, e.g. to generate documentation. Executing it
// returns errors without printing them.
func New(env Env, extra ...*cobra.Command) *cobra.Command {
	root, _ := newRoot(env, extra)
	return root
}

func newRoot(env Env, extra []*cobra.Command) (*cobra.Command, *kit.Session) {
	if env.Getenv == nil {
		env.Getenv = os.Getenv
	}
	if env.Version == "" {
		env.Version = buildVersion()
	}
	s := kit.NewSession(env)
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
		RunE:             kit.RunGroup,
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			if err := errors.Join(kit.CheckRefused(c), kit.ResolveAliases(c)); err != nil {
				return err
			}
			return s.Begin()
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
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return kit.UsageError{Err: err} })

	// These shorthands exist only on the root, as in Photon: subcommands use -n, -l and -d for flags of their own.
	const nonInteractive = "ask no questions; print only ids and tab-separated lines, for scripts"
	root.Flags().BoolVarP(&s.Flags.NonInteractive, "non-interactive", "n", false, nonInteractive)
	root.Flags().StringVarP(&s.Flags.LogFile, "log-file", "l", "", "append a log of commands and tasks to `FILE`")
	root.Flags().BoolVarP(&s.Flags.Detail, "detail", "d", false, "print the target, tenant and project first")
	root.PersistentFlags().StringVarP(&s.Flags.Output, "output", "o", "", "print as `FORMAT`: json, yaml, table, or wide for a table with all columns")
	root.PersistentFlags().BoolVarP(&s.Flags.Yes, "yes", "y", false, "confirm the loss of data without being asked")
	root.PersistentFlags().BoolVar(&s.Flags.NonInteractive, "non-interactive", false, nonInteractive)
	formats := cobra.FixedCompletions([]string{"json", "yaml", "table", "wide"}, cobra.ShellCompDirectiveNoFileComp)
	kit.Must(root.RegisterFlagCompletionFunc("output", formats))

	// Each group lists its nouns in the API's order, then its other commands. The help sorts them by name.
	addCommands(root, s, extra)
	addDefaultExamples(root)
	root.AddCommand(helpTopics()...)
	return root, s
}

// addCommands adds the registered commands to root, and the extra ones for operators.
func addCommands(root *cobra.Command, s *kit.Session, extra []*cobra.Command) {
	add := func(group string, c *cobra.Command) {
		c.GroupID = group
		root.AddCommand(c)
	}
	for _, group := range []string{kit.ForTenants, kit.ForOperators, kit.ForEveryone} {
		root.AddGroup(&cobra.Group{ID: group, Title: "Commands for " + group + ":"})
		for _, c := range kit.Registered(s, group) {
			add(group, c)
		}
	}
	kit.AddWatchFlags(s, root)
	kit.AcceptNames(root)
	for _, c := range extra {
		add(kit.ForOperators, c)
	}
	root.SetCompletionCommandGroupID(kit.ForEveryone)
	root.SetHelpCommandGroupID(kit.ForEveryone)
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
