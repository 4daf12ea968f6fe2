// Package settings fills the server's flags from a YAML file and the environment. The flags are the
// only definition of a setting: its key in the file is the flag's name, and Variable names it in the
// environment. A flag wins over the environment, and the environment wins over the file.
package settings

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

const (
	// DefaultFile is the file of the settings. It need not exist.
	DefaultFile = "/etc/pleiad/server.yaml"
	// FileVariable names another file. PLEIAD_CONFIG belongs to the command line.
	FileVariable = "PLEIAD_SERVER_CONFIG"
)

// Variable returns the environment variable of a flag: PLEIAD_DATA_DIR for data-dir.
func Variable(flag string) string {
	return "PLEIAD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// Sources are the places outside the command line that have settings.
type Sources struct {
	getenv  func(string) string
	entries []entry
}

// Read reads the named file, or else that of FileVariable, or else DefaultFile.
func Read(file string, getenv func(string) string) (Sources, error) {
	file = cmp.Or(file, getenv(FileVariable))
	entries, err := readFile(cmp.Or(file, DefaultFile))
	if file == "" && errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return Sources{getenv, entries}, err
}

// Validate reports all keys of the file that are not among the flags.
func (s Sources) Validate(flags *pflag.FlagSet) error {
	var unknown []error
	for _, e := range s.entries {
		if f := flags.Lookup(e.key); f != nil && f.Name == e.key {
			continue
		}
		hint := `the keys are the flags that "pleiad server --help" lists`
		if similar := closest(e.key, flags); similar != "" {
			hint = fmt.Sprintf("did you mean %q?", similar)
		}
		unknown = append(unknown, fmt.Errorf("%s: unknown key %q; %s", e.place(), e.key, hint))
	}
	return errors.Join(unknown...)
}

// Apply sets the flags that the command line has not set. An empty variable counts as unset.
func (s Sources) Apply(flags *pflag.FlagSet) error {
	var wrong []error
	for _, e := range s.entries {
		if f := flags.Lookup(e.key); f != nil && !f.Changed {
			wrong = append(wrong, e.assign(f))
		}
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if text := strings.TrimSpace(s.getenv(Variable(f.Name))); text != "" && !f.Changed && set(f, text) != nil {
			wrong = append(wrong, fmt.Errorf("%s must be %s (was %q)", Variable(f.Name), expected(f), text))
		}
	})
	return errors.Join(wrong...)
}

// set replaces the value of a flag. Commas separate the items of a list.
func set(f *pflag.Flag, text string) error {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.Replace(strings.Fields(strings.ReplaceAll(text, ",", " ")))
	}
	if value, err := input.Bool(text); err == nil && f.Value.Type() == "bool" {
		text = strconv.FormatBool(value)
	}
	return flagvalue.Lenient(f).Set(text)
}

// expected describes the values of a flag. A flag with a type of its own can describe itself.
func expected(f *pflag.Flag) string {
	if own, ok := f.Value.(interface{ Expected() string }); ok {
		return own.Expected()
	}
	switch f.Value.Type() {
	case "bool":
		return "true or false"
	case "duration":
		return "a duration such as 90m, 8h or 30d"
	case "uint32":
		return "a whole number from 0 to 4294967295"
	case "stringSlice":
		return "a list of texts"
	}
	return "text"
}

// closest returns the flag that a wrong key probably means, or "".
func closest(key string, flags *pflag.FlagSet) string {
	key = strings.TrimPrefix(strings.NewReplacer("_", "-", ".", "-").Replace(strings.ToLower(key)), "pleiad-")
	var names []string
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	if name, found := input.Closest(key, names); found {
		return name
	}
	for _, name := range names {
		if len(key) >= 4 && (strings.HasPrefix(name, key) || strings.HasPrefix(key, name)) {
			return name
		}
	}
	return ""
}
