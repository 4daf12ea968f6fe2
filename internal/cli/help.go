package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

// helpWidth is where the descriptions of flags wrap.
const helpWidth = 100

// helpTopics returns the topics of "pleiad help" that are not about a command.
func helpTopics() []*cobra.Command {
	return []*cobra.Command{{
		Use: "exit-codes", Short: "What the exit codes mean",
		Long: `pleiad ends with one of these exit codes:

  0  The command succeeded, or you answered "no" to its question.
  1  The command failed: the server refused it, its task failed, or the server
     could not be reached.
  2  The command line is wrong or incomplete, or a confirmation is missing.
     Nothing was changed.
  3  The command does not exist.
  4  "cluster check" or "status" found a problem. It is listed on standard output.
  5  "diff" found differences. They are listed on standard output.

"node shell" and "cluster connect" end with the exit code of their command instead, if that ran.

The error is on standard error. With "-o json" it is a JSON object with the fields
code, message, data and action.`,
	}, {
		Use: "environment", Short: "Environment variables that pleiad reads",
		Long: `pleiad reads these environment variables:

  PLEIAD_CONFIG       Path of the context file, which stores the target, the access
                      token, and the current tenant and project
                      (default: pleiad/config.json in ~/.config on Linux, in
                      ~/Library/Application Support on macOS, in %APPDATA% on Windows)
  PLEIAD_TARGET       URL of the server, instead of the one in the context file
  PLEIAD_FINGERPRINT  SHA-256 of the CA of that server
  PLEIAD_TOKEN        Access token, instead of the one in the context file`,
	}}
}

// addDefaultExamples gives a default example, the bare command line, to each command under
// parent that has none and takes no arguments.
func addDefaultExamples(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if c.HasSubCommands() {
			addDefaultExamples(c)
		} else if c.Example == "" && c.ValidateArgs(nil) == nil {
			c.Example = "  " + c.CommandPath()
		}
	}
}

// flagSection is a part of the help: flags under a heading.
type flagSection struct {
	heading string
	flags   *pflag.FlagSet
}

// flagSections returns the visible flags of a command by heading.
func flagSections(c *cobra.Command) []flagSection {
	var sections []flagSection
	add := func(heading string, f *pflag.Flag) {
		i := slices.IndexFunc(sections, func(s flagSection) bool { return s.heading == heading })
		if i < 0 {
			i = len(sections)
			sections = append(sections, flagSection{heading, pflag.NewFlagSet(heading, pflag.ContinueOnError)})
			sections[i].flags.SortFlags = false
		}
		if sections[i].flags.Lookup(f.Name) == nil {
			sections[i].flags.AddFlag(flagvalue.Plain(f))
		}
	}
	inherited := c.InheritedFlags()
	addOwn := func(f *pflag.Flag) {
		switch heading := f.Annotations[kit.HeadingAnnotation]; {
		case f.Hidden:
		case !c.HasParent(), f.Name == "help", inherited.Lookup(f.Name) == f:
			add(kit.GlobalFlags, f)
		case heading != nil:
			add(heading[0], f)
		default:
			add(kit.OwnFlags, f)
		}
	}
	for _, set := range []*pflag.FlagSet{c.Flags(), c.PersistentFlags(), inherited} {
		set.SortFlags = false
		set.VisitAll(addOwn)
	}
	order := map[string]int{kit.OwnFlags: -1, kit.ScopeFlags: 1, kit.GlobalFlags: 2}
	slices.SortStableFunc(sections, func(a, b flagSection) int { return cmp.Compare(order[a.heading], order[b.heading]) })
	return sections
}

// onlyGroups reports whether a command with subcommands does nothing itself.
func onlyGroups(c *cobra.Command) bool {
	return !c.HasParent() || !c.LocalNonPersistentFlags().HasAvailableFlags() || c.Example == ""
}

// DescribeFlags returns the lines of help for flags.
func DescribeFlags(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // or pflag writes "[=true|false]" after each switch
		}
		shown.AddFlag(&plain)
	})

	return shown.FlagUsagesWrapped(helpWidth)
}

// printUsage prints everything in a command's help but its description.
func printUsage(c *cobra.Command) error {
	var b strings.Builder
	b.WriteString("Usage:\n")
	if !c.HasAvailableSubCommands() || !onlyGroups(c) {
		fmt.Fprintf(&b, "  %s\n", c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s COMMAND\n", c.CommandPath())
	}
	if c.Example != "" {
		fmt.Fprintf(&b, "\nExamples:\n%s\n", c.Example)
	}
	list := func(title string, keep func(*cobra.Command) bool) {
		for _, child := range c.Commands() {
			if !keep(child) {
				continue
			}
			if title != "" {
				fmt.Fprintf(&b, "\n%s\n", title)
				title = ""
			}
			fmt.Fprintf(&b, "  %-*s  %s\n", c.Commands()[0].NamePadding(), child.Name(), child.Short)
		}
	}
	for _, g := range c.Groups() {
		list(g.Title, func(child *cobra.Command) bool { return child.GroupID == g.ID && child.IsAvailableCommand() })
	}
	list("Commands:", func(child *cobra.Command) bool { return child.GroupID == "" && child.IsAvailableCommand() })
	list("Help topics:", (*cobra.Command).IsAdditionalHelpTopicCommand)
	for _, s := range flagSections(c) {
		fmt.Fprintf(&b, "\n%s:\n%s", s.heading, DescribeFlags(s.flags))
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nUse \"%s COMMAND --help\" for more information about a command.\n", c.CommandPath())
	}
	_, err := fmt.Fprint(c.OutOrStderr(), b.String())
	return err
}
