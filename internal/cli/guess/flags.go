package guess

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
	"github.com/pleiad/pleiad/internal/input"
)

// typed is a command line whose flags have been read as those of one candidate.
type typed struct {
	words []string
	flags []flagValue
	// slots are the arguments that came as flags, by their place in the candidate's line.
	slots map[int]string
	// tail is "--" and what follows it.
	tail []string
	// unknown are the flags for which the command has nothing.
	unknown    []string
	cost       int
	misspelled bool
}

type flagValue struct {
	name, value string
	hasValue    bool
}

func isFlag(arg string) bool { return len(arg) > 1 && arg[0] == '-' && arg != "--" }

func takesValue(f *pflag.Flag) bool { return f.NoOptDefVal == "" }

// splitFlag reads --name=value, and also -ojson.
func splitFlag(arg string) (name, value string, hasValue bool) {
	name, value, hasValue = strings.Cut(strings.TrimLeft(arg, "-"), "=")
	if format, found := strings.CutPrefix(arg, "-o"); found && format != "" && !hasValue {
		return "o", format, true
	}
	return name, value, hasValue
}

// lookUp returns a command's flag by its name or its letter, or nil.
func lookUp(c *cobra.Command, name string) *pflag.Flag {
	for _, set := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
		if f := set.Lookup(name); f != nil {
			return f
		}
		if len(name) == 1 && set.ShorthandLookup(name) != nil {
			return set.ShorthandLookup(name)
		}
	}
	return nil
}

// parse separates the words of a command line from its flags, and translates these for a candidate.
func parse(c *candidate, failed *cobra.Command, args []string) typed {
	t := typed{slots: map[int]string{}}
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]

		switch {
		case arg == "--":
			t.tail = append([]string{arg}, args...)
			return t
		case isFlag(arg):
			if t.readFlag(c, failed, arg, args) {
				args = args[1:]
			}
		default:
			t.words = append(t.words, splitReference(arg)...)
		}
	}
	return t
}

// splitReference reads cluster/web as kubectl does.
func splitReference(word string) []string {
	noun, name, found := strings.Cut(word, "/")
	if found && name != "" && slices.Contains([]string{"cluster", "node", "vm", "disk", "host"}, vocabulary.Singular(noun)) {
		return []string{noun, name}
	}
	return []string{word}
}

// fieldList matches what gh takes after --json.
var fieldList = regexp.MustCompile(`^(\w+(,\w+)+|id|name|state|status)$`)

// readFlag translates one flag, and reports whether its value was the first of the following arguments.
func (t *typed) readFlag(c *candidate, failed *cobra.Command, arg string, following []string) (tookNext bool) {
	name, value, hasValue := splitFlag(arg)
	hasNext := !hasValue && len(following) > 0 && !isFlag(following[0]) && following[0] != "--"
	if hasNext {
		value = following[0]
	}

	for i, meaning := range meaningsOf(c, failed, name) {
		meaning, fixed, isFixed := strings.Cut(meaning, "=")
		f, slot := lookUp(c.command, meaning), t.slotFor(c, meaning, value)
		isSlot := slot >= 0 && (f == nil || c.line[slot].flag != "")
		switch {
		case meaning == "default":
			return false
		case isSlot && (hasValue || hasNext):
			t.slots[slot] = value
			return hasNext
		case f == nil:
			continue
		case isFixed:
			t.flags = append(t.flags, flagValue{f.Name, fixed, true})
			return hasNext && fieldList.MatchString(value)
		case !takesValue(f):
			t.flags = append(t.flags, flagValue{f.Name, value, hasValue})
			return false
		case (hasValue || hasNext) && (i == 0 || suits(f, value)):
			t.flags = append(t.flags, flagValue{f.Name, value, true})
			return hasNext
		}
	}

	if meant, found := input.Closest(name, flagNames(c.command)); found && len(name) > 2 {
		f := lookUp(c.command, meant)
		t.flags = append(t.flags, flagValue{f.Name, value, takesValue(f)})
		t.cost, t.misspelled = t.cost+costUnknownFlag-1, true
		return hasNext && takesValue(f)
	}

	dashes := arg[:len(arg)-len(strings.TrimLeft(arg, "-"))]
	t.unknown, t.cost = append(t.unknown, dashes+name), t.cost+costUnknownFlag
	return hasNext && len(dashes) > 1 && len(t.words) > 0
}

// identifying matches the end of a flag that names an object, such as --cluster-name.
var identifying = regexp.MustCompile(`[-_](name|names|id|ids|identifier)$`)

// meaningsOf returns the flags and the arguments that a flag may stand for, the likeliest first.
func meaningsOf(c *candidate, failed *cobra.Command, name string) []string {
	// Those who list with kubectl's words also mean its namespace.
	if name == "n" && c.command.Name() == "list" && c.command != failed {
		return []string{"project", "name"}
	}

	meanings := append([]string{name}, vocabulary.Meanings(vocabulary.Flags, name)...)
	noun := identifying.ReplaceAllString(name, "")
	nouns := append([]string{noun}, vocabulary.Meanings(vocabulary.Nouns, noun)...)
	if noun == "id" || slices.Contains(nouns, c.command.Parent().Name()) {
		nouns = append(nouns, "name")
	}
	return append(meanings, nouns...)
}

// slotFor returns the place of the free slot that takes a flag's value, or -1.
func (t *typed) slotFor(c *candidate, meaning, value string) int {
	for i, p := range c.line {
		_, isTaken := t.slots[i]
		isNamed := meaning == "name" && (p.text == "NAME" || p.meaning == c.command.Parent().Name())
		if p.isSlot && !isTaken && (p.meaning == meaning || p.flag == meaning || isNamed) && p.suits(value) {
			return i
		}
	}
	return -1
}

// suits reports whether a value can be meant for a slot.
func (p part) suits(value string) bool {
	switch p.text {
	case "WORKERS", "NODES", "SIZE", "MIN", "MAX":
		return isNumber(value)
	case "URL":
		return strings.ContainsAny(value, ".:")
	case "USER":
		return !strings.Contains(value, "://") && !hasPassword.MatchString(value)
	}
	return true
}

// suits tells --size 3 from --size large.
func suits(f *pflag.Flag, value string) bool {
	switch placeholder, _ := pflag.UnquoteUsage(f); placeholder {
	case "NUMBER":
		return isNumber(value)
	case "GB":
		return strings.IndexAny(value, "0123456789") == 0
	case "FLAVOR":
		return !isNumber(value)
	}
	return true
}

func isNumber(text string) bool {
	_, err := strconv.Atoi(text)
	return err == nil
}

func flagNames(c *cobra.Command) (names []string) {
	for _, set := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
		set.VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				names = append(names, f.Name)
			}
		})
	}
	return names
}

var exampleFlag = regexp.MustCompile(` --([\w-]+) [^-]`)

// usualFlags returns those that take arguments for which a command has no place: --name, and the flags of its first example.
func usualFlags(c *cobra.Command) (names []string) {
	if !slices.Contains([]string{"create", "list"}, c.Name()) {
		example, _, _ := strings.Cut(c.Example, "\n")
		for _, found := range exampleFlag.FindAllStringSubmatch(example, 1) {
			names = append(names, found[1])
		}
		return names
	}

	if lookUp(c, "name") != nil && !strings.Contains(c.Use, "NAME") {
		return []string{"name"}
	}
	return nil
}

// No message may repeat the value of a flag or a placeholder with such a name, or one that seems to have a password.
var (
	secretName  = regexp.MustCompile(`(?i)(password|token|secret)$`)
	hasPassword = regexp.MustCompile(`(?i)^pleiad_|^eyJ|://[^/]*:[^/]*@|(password|token|secret|key)\w*=`)
)
