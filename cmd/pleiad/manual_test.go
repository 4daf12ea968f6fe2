//go:build linux

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/test/manual"
)

var (
	// callPattern matches the arguments of pleiad where a shell expects a command.
	callPattern    = regexp.MustCompile(`(?m)(?:^ *(?:\$ )?|\$\(|[|;&] |sudo (?:-u \w+ )?|until )(?:bin/)?pleiad ([^|;&)>#\n]*)`)
	quotedArgument = regexp.MustCompile(`'[^'\n]*'|"[^"$\n]*"`)
	codeSpan       = regexp.MustCompile("`([^`]+)`")
	commandName    = regexp.MustCompile(`^[a-z][a-z_-]*$`)
)

// TestManualNamesRealCommands checks the command lines in the written pages.
func TestManualNamesRealCommands(t *testing.T) {
	root, calls := documentedTree(t), 0
	for _, page := range manual.Pages(t) {
		if page.Generated() {
			continue
		}
		for _, m := range callPattern.FindAllStringSubmatch(shellText(root, page), -1) {
			if strings.HasPrefix(m[1], "= ") { // an assignment in Terraform's language
				continue
			}
			calls++
			if err := checkCall(root, strings.Fields(m[1])); err != nil {
				t.Errorf("%s: pleiad %s: %v", page.Path, m[1], err)
			}
		}
	}
	if calls < 100 {
		t.Errorf("found %d command lines in the manual, want hundreds", calls)
	}
}

// shellText returns a page's code with one command on each line. Sentences often leave out the
// program's name, as in `cluster resize --force`; it is added here.
func shellText(root *cobra.Command, page manual.Page) string {
	prose, blocks := page.Split()
	var text strings.Builder
	for _, m := range codeSpan.FindAllStringSubmatch(prose, -1) {
		words := strings.Fields(m[1])
		if len(words) > 1 && subcommand(root, words[0]) != nil && commandName.MatchString(words[1]) {
			text.WriteString("pleiad ")
		}
		text.WriteString(strings.Join(words, " ") + "\n")
	}
	for _, b := range blocks {
		text.WriteString(strings.ReplaceAll(b.Text, "\\\n", " "))
	}
	return quotedArgument.ReplaceAllString(text.String(), "TEXT")
}

// checkCall returns an error for the first unknown command or flag. It accepts any arguments,
// because the manual uses placeholders and partial commands.
func checkCall(c *cobra.Command, words []string) error {
	for ; len(words) > 0 && words[0] != "--"; words = words[1:] {
		switch word := words[0]; {
		case word == "--help":
		case strings.HasPrefix(word, "-") && word != "-":
			name, _, hasValue := strings.Cut(word, "=")
			f := findFlag(c, name)
			if f == nil {
				return fmt.Errorf("%q has no flag %s", c.CommandPath(), name)
			}
			if f.NoOptDefVal == "" && !hasValue && len(words) > 1 && !strings.HasPrefix(words[1], "--") {
				words = words[1:]
			}
		case subcommand(c, word) != nil:
			c = subcommand(c, word)
		case c.HasSubCommands() && commandName.MatchString(word):
			return fmt.Errorf("%q has no command %s", c.CommandPath(), word)
		}
	}
	return nil
}

func subcommand(c *cobra.Command, name string) *cobra.Command {
	children := c.Commands()
	if i := slices.IndexFunc(children, func(c *cobra.Command) bool { return c.Name() == name || c.HasAlias(name) }); i >= 0 {
		return children[i]
	}
	return nil
}

func findFlag(c *cobra.Command, word string) *pflag.Flag {
	c.InheritedFlags() // merges them into the command's flags
	if name, long := strings.CutPrefix(word, "--"); long {
		return c.Flags().Lookup(name)
	}
	return c.Flags().ShorthandLookup(word[1:2])
}
