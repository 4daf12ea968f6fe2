// Package flagvalue makes plain flags read their values with package input, so that every flag and
// setting takes 30d, 20GB, 08 and "a, b".
package flagvalue

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/input"
)

// Lenient returns a value that changes the same variable as the flag's. An integer whose
// placeholder is GB also takes sizes with a unit.
func Lenient(f *pflag.Flag) pflag.Value {
	switch f.Value.(type) {
	case cleaned, trimmed:
		return f.Value
	}
	switch f.Value.Type() {
	case "stringSlice":
		if list, ok := f.Value.(listValue); ok {
			return trimmed{list}
		}
	case "duration":
		return cleanedBy(input.Duration, f.Value)
	case "float64":
		return cleanedBy(input.Number, f.Value)
	case "int", "int32", "int64", "uint", "uint16", "uint32", "uint64":
		if placeholder, _ := pflag.UnquoteUsage(f); placeholder == "GB" {
			return cleanedBy(input.Gigabytes, f.Value)
		}
		return cleanedBy(input.Count, f.Value)
	}
	return f.Value
}

// Plain returns a copy of a flag with pflag's own value, for the help: pflag leaves out an empty
// default only for its own types.
func Plain(f *pflag.Flag) *pflag.Flag {
	plain := *f
	switch v := f.Value.(type) {
	case cleaned:
		plain.Value = v.Value
	case trimmed:
		plain.Value = v.listValue
	}
	return &plain
}

// cleaned rewrites what the user typed into the form that pflag reads.
type cleaned struct {
	pflag.Value
	clean func(string) (string, error)
}

func cleanedBy[T any](parse func(string) (T, error), value pflag.Value) cleaned {
	return cleaned{value, func(text string) (string, error) {
		parsed, err := parse(text)
		return fmt.Sprint(parsed), err
	}}
}

func (v cleaned) Set(text string) error {
	text, err := v.clean(text)
	if err != nil {
		return err
	}
	if v.Value.Set(text) != nil {
		return fmt.Errorf("%s is out of range", text)
	}
	return nil
}

type listValue interface {
	pflag.Value
	pflag.SliceValue
}

// trimmed drops the spaces around the items of a list, and empty items.
type trimmed struct{ listValue }

func (v trimmed) Set(text string) error {
	// pflag would drop all lines but the first.
	if err := v.listValue.Set(strings.NewReplacer("\r", "", "\n", ",").Replace(text)); err != nil {
		return err
	}
	items := []string{}
	for _, item := range v.GetSlice() {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return v.Replace(items)
}
