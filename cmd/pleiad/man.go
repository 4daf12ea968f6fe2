//go:build linux

package main

import (
	"cmp"
	"os"
	"regexp"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/base/version"
)

// manCommand writes the man pages of a release.
func manCommand() *cobra.Command {
	return &cobra.Command{
		Use: "man DIRECTORY", Short: "Write a man page for every command", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			cmd.Root().DisableAutoGenTag = true
			for _, f := range describeFlags(cmd.Root()) {
				f.Hidden = true
			}
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Section: "1", Source: "Pleiad " + version.Number, Manual: "Pleiad"}, args[0])
		},
	}
}

var markdownSign = regexp.MustCompile("[\\\\`*_\\[\\]<>]")

// describeFlags appends the flags of a command and of all below it to their descriptions, and returns those flags.
// Cobra's own list would show a zero value where the help has a placeholder.
func describeFlags(c *cobra.Command) (described []*pflag.Flag) {
	c.InitDefaultHelpFlag()
	c.Long = cmp.Or(c.Long, c.Short) + "\n\n# OPTIONS\n"
	describe := func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		name := "**--" + f.Name + "**"
		if f.Shorthand != "" {
			name = "**-" + f.Shorthand + "**, " + name
		}
		placeholder, usage := pflag.UnquoteUsage(f)
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			usage += " (default " + f.DefValue + ")"
		}
		c.Long += "\n" + name + markdownSign.ReplaceAllString(" "+placeholder+"\n: "+usage, `\$0`) + "\n"
		described = append(described, f)
	}
	c.LocalFlags().VisitAll(describe)
	c.InheritedFlags().VisitAll(describe)
	for _, child := range c.Commands() {
		described = append(described, describeFlags(child)...)
	}
	return described
}
