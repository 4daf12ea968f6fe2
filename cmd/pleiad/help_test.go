package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli"
)

// verbs are the words that a command's description may start with. A description is an
// imperative verb and its object: "Suspend a VM".
var verbs = strings.Fields(`Add Assign Attach Back Build Cancel Change Check Choose Configure Create Delete Detach Disable Drain Eject
	Enable End Enlarge Evacuate Evaluate Follow Get Grant Import Insert List Log Manage Pause Print Refresh
	Refuse Register Remove Rename Replace Restart Restore Resume Revoke Run Search Send Serve Set Show Shut
	Start Stop Suspend Take Upgrade Upload Wait Write`)

// TestHelp checks the help of every command: the form of its description, that it
// has an example if it takes more than one argument or flag, that its examples
// work, and that it shows no aliases.
func TestHelp(t *testing.T) {
	root := cli.New(cli.Env{Version: "test"}, commands()...)
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		if c.Name() == "help" || c.Name() == "completion" {
			return // cobra's own
		}
		for _, child := range c.Commands() {
			check(child)
		}
		if c.IsAdditionalHelpTopicCommand() {
			return
		}
		path := c.CommandPath()
		verb, object, _ := strings.Cut(c.Short, " ")
		if !slices.Contains(verbs, verb) || object == "" || len(c.Short) > 70 || strings.ContainsAny(c.Short, ".:;") {
			t.Errorf("%s: %q is not a short imperative with an object", path, c.Short)
		}
		if c.RunE == nil {
			t.Errorf("%s does nothing", path)
		}
		if c != root && c.Args == nil {
			t.Errorf("%s does not check its arguments", path)
		}
		if usage := c.UsageString(); strings.Contains(usage, "Aliases") {
			t.Errorf("%s shows its aliases:\n%s", path, usage)
		}
		checkFlags(t, c)
		if c.Hidden || c.HasParent() && c.Parent().Hidden {
			return // the examples are those of the visible command
		}
		for _, line := range strings.Split(strings.ReplaceAll(c.Example, "\\\n", ""), "\n") {
			if line != "" {
				checkExample(t, root, c, line)
			}
		}
	}
	check(root)
}

func checkFlags(t *testing.T, c *cobra.Command) {
	parameters := len(strings.Fields(c.Use)) - 1
	values := map[pflag.Value]string{}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Shorthand == "o" && f.Name != "output" || f.Shorthand == "y" && f.Name != "yes" {
			t.Errorf("%s: -%s is --%s instead of the global flag", c.CommandPath(), f.Shorthand, f.Name)
		}
		if f.Hidden || f.Name == "help" || c.InheritedFlags().Lookup(f.Name) == f {
			return
		}
		parameters++
		if other := values[f.Value]; other != "" {
			t.Errorf("%s: --%s and --%s are the same; hide one of them", c.CommandPath(), other, f.Name)
		}
		values[f.Value] = f.Name
	})
	if parameters > 1 && c.Example == "" && !c.HasSubCommands() {
		t.Errorf("%s takes several arguments or flags and has no example", c.CommandPath())
	}
}

// checkExample checks that an example calls the command it belongs to, with flags
// and arguments that the command accepts.
func checkExample(t *testing.T, root, c *cobra.Command, line string) {
	_, call, found := strings.Cut(line, "pleiad ")
	call, _, _ = strings.Cut(call, ")\"")
	call, _, _ = strings.Cut(call, " > ")
	if !strings.HasPrefix(line, "  ") || !found {
		t.Errorf("%s: example %q must be indented and call pleiad", c.CommandPath(), line)
		return
	}
	var words []string
	for i, part := range strings.Split(call, "'") {
		if i%2 == 1 {
			words = append(words, part)
		} else {
			words = append(words, strings.Fields(part)...)
		}
	}
	called, rest, err := root.Find(words)
	if err != nil || c != root && called != c {
		t.Errorf("%s: example %q calls another command (%v)", c.CommandPath(), line, err)
		return
	}
	if err := called.ParseFlags(rest); err != nil {
		t.Errorf("%s: example %q: %v", c.CommandPath(), line, err)
	} else if err := called.ValidateArgs(called.Flags().Args()); err != nil {
		t.Errorf("%s: example %q: %v", c.CommandPath(), line, err)
	}
}
