//go:build linux

package main

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/test/manual"
)

const commandsIntroduction = "`pleiad COMMAND --help`" + ` has the same text as these pages, and examples.
[The command line](../use/command-line.md) explains how to log in and how to write scripts.

`

const groupIntroduction = "[Commands](commands.md) has the global flags, the environment variables and the exit codes.\n" +
	"Commands that act within a tenant or a project also take `--tenant` and `--project`.\n"

// documentedTree returns the commands, with defaults that do not depend on who runs the test.
func documentedTree(t *testing.T) *cobra.Command {
	t.Setenv("HOME", "~")
	t.Setenv("XDG_CACHE_HOME", "")
	t.Setenv("XDG_CONFIG_HOME", "")
	root := cli.New(cli.Env{Version: "test"}, commands()...)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

func TestCommandsReference(t *testing.T) {
	root := documentedTree(t)
	index := commandsIntroduction + manual.Header("command", "for", "purpose")
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		readers := title[strings.LastIndexByte(title, ' ')+1:]
		page, body := "commands-"+readers, groupIntroduction
		for _, c := range root.Commands() {
			if c.GroupID == group.ID && c.IsAvailableCommand() {
				index += manual.Row(fmt.Sprintf("[%s](%s.md#%[1]s)", c.Name(), page), readers, c.Short)
				body += "\n## " + c.Name() + "\n" + describeCommands(c)
			}
		}
		manual.CheckReference(t, page, title, body)
	}
	index += "\n## Global flags\n\n" + textBlock(cli.DescribeFlags(root.LocalFlags()))
	for _, c := range root.Commands() {
		if c.IsAdditionalHelpTopicCommand() {
			index += "\n## " + c.Short + "\n\n" + textBlock(c.Long)
		}
	}
	manual.CheckReference(t, "commands", "Commands", index)
}

// describeCommands returns a table of the commands under top, and then the details of those
// that have flags or a long description.
func describeCommands(top *cobra.Command) string {
	table, details := "\n"+manual.Header("command", "purpose"), ""
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		flags := ownFlags(c)
		if !c.HasAvailableSubCommands() {
			table += manual.Row("`"+strings.TrimSuffix(c.UseLine(), " [flags]")+"`", c.Short)
		}
		// Cobra's texts about completion are manuals of their own.
		if text := strings.TrimSpace(c.Long + "\n\n" + cli.DescribeFlags(flags)); text != "" && top.Name() != "completion" {
			details += "\n### " + c.CommandPath() + "\n\n" + textBlock(cmp.Or(c.Long, c.Short)+"\n\n"+cli.DescribeFlags(flags))
		}
		for _, child := range c.Commands() {
			if child.IsAvailableCommand() {
				visit(child)
			}
		}
	}
	visit(top)
	return table + details
}

// ownFlags returns a command's flags, without those that select the tenant and the project.
func ownFlags(c *cobra.Command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	flags.SortFlags, c.Flags().SortFlags = false, false
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		selectsScope := strings.HasSuffix(f.Usage, "(default: the one that is set)")
		if !f.Hidden && f.Name != "help" && !selectsScope {
			flags.AddFlag(f)
		}
	})
	return flags
}

func textBlock(text string) string {
	return "```text\n" + strings.TrimRight(text, "\n") + "\n```\n"
}
