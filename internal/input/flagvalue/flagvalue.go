// Package flagvalue makes plain flags read their values with an input.Rule, so that every flag and
// setting takes 30d, 20GB, 08, yes and "a, b", and refuses what is out of range.
package flagvalue

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// Lenient returns a value that changes the same variable as the flag's, and follows RuleOf.
func Lenient(f *pflag.Flag) pflag.Value {
	switch v := f.Value.(type) {
	case *single, *list:
		return v
	case listValue:
		return &list{v, RuleOf(f)}
	default:
		return &single{v, RuleOf(f)}
	}
}

// Plain returns a copy of a flag with pflag's own value, for the help: pflag leaves out an empty
// default only for its own types.
func Plain(f *pflag.Flag) *pflag.Flag {
	plain := *f
	switch v := f.Value.(type) {
	case *single:
		plain.Value = v.Value
	case *list:
		plain.Value = v.listValue
	}
	return &plain
}

// Read is like Rule.Read, and also finds a file on this machine.
func Read(rule input.Rule, text string) (string, error) {
	if rule.Type == input.TypeFile {
		return userfile.Path("", text)
	}
	return rule.Read(text)
}

// single rewrites what the user typed into the form that pflag reads.
type single struct {
	pflag.Value
	rule input.Rule
}

var spacedSeparator = regexp.MustCompile(`\s*([,=])\s*`)

func (v *single) Set(text string) error {
	text, err := Read(v.rule, text)
	if err != nil {
		return err
	}
	if v.Type() == "stringToString" {
		if _, err := input.Pairs(text, "="); err != nil {
			return err
		}
		text = strings.Trim(spacedSeparator.ReplaceAllString(text, "$1"), ",")
	}
	if err = v.Value.Set(text); err != nil && v.rule.IsNumeric() {
		return fmt.Errorf("%s is out of range", text)
	}
	return err
}

type listValue interface {
	pflag.Value
	pflag.SliceValue
}

// list applies a rule to each item.
type list struct {
	listValue
	rule input.Rule
}

// splits is false for a flag that takes one item each time that it is given.
func (v *list) splits() bool { return v.Type() != "stringArray" }

func (v *list) Set(text string) error {
	if v.splits() { // pflag would drop all lines but the first
		text = strings.NewReplacer("\r", "", "\n", ",").Replace(text)
	}
	if err := v.listValue.Set(text); err != nil {
		return err
	}
	return v.Replace(v.GetSlice())
}

func (v *list) Replace(texts []string) error {
	items := []string{}
	for _, text := range texts {
		if v.splits() && strings.TrimSpace(text) == "" {
			continue
		}
		item, err := Read(v.rule, text)
		if err != nil {
			return err
		}
		items = append(items, item)
	}
	return v.listValue.Replace(items)
}
