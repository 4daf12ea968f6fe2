package kubesettings

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Flag is a flag of a program. Its name has no dashes in front, and its value no white space or quotes.
type Flag struct{ Name, Value string }

func (f Flag) String() string { return "--" + f.Name + "=" + f.Value }

var (
	flagStart = regexp.MustCompile(`^--?[A-Za-z]`)
	flagName  = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)
	flagValue = regexp.MustCompile(`^[\w*.:/@=+,<%#-]*$`)
)

// flagsOf returns the function that reads the setting with this name.
func flagsOf(setting string) func(*Settings, string) error {
	return func(s *Settings, text string) error {
		flags := splitFlags(text)
		for _, f := range flags {
			if err := checkFlag(setting, f); err != nil {
				return err
			}
		}
		s.Flags[setting] = flags
		return nil
	}
}

// splitFlags reads a command line. It also takes commas between flags, and NAME=VALUE without dashes.
func splitFlags(text string) (flags []Flag) {
	awaitsValue := false
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",--", " --")) {
		word = strings.TrimSuffix(word, ",")
		switch name, value, hasValue := strings.Cut(word, "="); {
		case word == `\` || word == "-" || word == "": // of a shell's long line, or of a list in YAML
		case awaitsValue && !flagStart.MatchString(word):
			flags[len(flags)-1].Value, awaitsValue = strings.Trim(word, `"'`), false
		default:
			if awaitsValue = !hasValue; awaitsValue {
				value = "true"
			}
			// The programs take an underscore for a hyphen.
			name = strings.ReplaceAll(strings.ToLower(strings.TrimLeft(name, `-"'`)), "_", "-")
			flags = append(flags, Flag{name, strings.Trim(value, `"'`)})
		}
	}
	return flags
}

func checkFlag(setting string, f Flag) error {
	switch why := cmp.Or(protectedInAll.reason(f.Name), protectedFlags[setting].reason(f.Name)); {
	case !flagName.MatchString(f.Name):
		return fmt.Errorf("must have flags such as --NAME=VALUE, with spaces between them (was %q)", model.Clip(f.Name))
	case why != "":
		return fmt.Errorf("cannot have --%s, because %s; remove it", f.Name, why)
	case !flagValue.MatchString(f.Value):
		return fmt.Errorf("needs a value for --%s that has only letters, digits and *._:/@=+,<%%#- (was %q)", model.Clip(f.Name), model.Clip(f.Value))
	}
	for _, item := range input.List(f.Value) {
		if why := protectedItem(f.Name, item); why != "" {
			return fmt.Errorf("cannot have %s in --%s, because %s; remove it", model.Clip(item), f.Name, why)
		}
	}
	return nil
}

// protectedItem returns why the list in a flag cannot have an item, or "".
func protectedItem(flag, item string) string {
	switch api, state, _ := strings.Cut(item, "="); flag {
	case "enable-admission-plugins":
		return harmfulPlugins.reason(item)
	case "disable-admission-plugins":
		return neededPlugins.reason(item)
	case "runtime-config":
		if on, err := input.Bool(state); err == nil && !on {
			return neededAPIs.reason(api)
		}
	}
	return ""
}
