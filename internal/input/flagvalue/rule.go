package flagvalue

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/input"
)

const ruleAnnotation = "pleiad_rule"

// Define gives a flag a rule of its own, in the notation of input.MustRule. For a list, it applies to each item.
func Define(flags *pflag.FlagSet, name, rule string) {
	if err := flags.SetAnnotation(name, ruleAnnotation, []string{rule}); err != nil {
		panic(err) // the program has no such flag
	}
}

var (
	// byType has the rules of flags that are not text. No number is negative unless Define allows it.
	byType = map[string]string{
		"bool": "bool", "duration": "duration 0s..", "float64": "number 0..",
		"int": "count 0..", "int32": "count 0..", "int64": "count 0..",
		"uint": "count 0..", "uint16": "count 0..", "uint32": "count 0..", "uint64": "count 0..",
	}
	numbersByPlaceholder = map[string]string{"GB": "gigabytes 0..", "PERCENT": "percent 0..100", "PORT": "count 0..65535"}
)

// RuleOf returns the rule of a flag. Without Define, it follows from the flag's type and from the
// placeholder in its usage, such as `GB` or `FILE`.
func RuleOf(f *pflag.Flag) input.Rule {
	placeholder, _ := pflag.UnquoteUsage(f)
	switch own, ofType := f.Annotations[ruleAnnotation], byType[f.Value.Type()]; {
	case own != nil:
		return input.MustRule(own[0])
	case ofType != "" && numbersByPlaceholder[placeholder] != "":
		return input.MustRule(numbersByPlaceholder[placeholder])
	case ofType != "":
		return input.MustRule(ofType)
	}
	return RuleFor(placeholder)
}

// RuleFor returns the rule of text that the help calls by a placeholder, in a flag or as an argument.
func RuleFor(placeholder string) input.Rule {
	switch strings.Trim(placeholder, "[].") {
	case "FILE", "DIRECTORY", "BINARY", "KEYFILE", "FILE|URL":
		return input.Rule{Type: input.TypeFile}
	case "VERSION":
		return input.Rule{Type: input.TypeVersion}
	case "TEXT", "PASSWORD", "COMMAND", "string":
		return input.Rule{Type: input.TypeText}
	}
	return input.Rule{Type: input.TypeWord}
}
