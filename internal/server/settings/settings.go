// Package settings fills the server's flags from a YAML file and the environment. The flags are the
// only definition of a setting: its key in the file is the flag's name, and Variable names it in the
// environment. A flag wins over the environment, and the environment wins over the file.
package settings

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/input/userfile"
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
	file, err := userfile.Path("", cmp.Or(file, strings.TrimSpace(getenv(FileVariable))))
	if err != nil {
		return Sources{}, err
	}
	entries, err := readFile(cmp.Or(file, DefaultFile))
	if file == "" && errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return Sources{getenv, entries}, err
}

// Validate reports all keys of the file that are not among the flags, or are repeated.
func (s Sources) Validate(flags *pflag.FlagSet) error {
	var wrong []error
	lines := map[*pflag.Flag]int{}
	for _, e := range s.entries {
		if f := e.flag(flags); f != nil {
			if first, repeated := lines[f]; repeated {
				wrong = append(wrong, fmt.Errorf("%s: %s is already set in line %d; remove one of them", e.place(), f.Name, first))
			}
			lines[f] = e.line
			continue
		}
		hint := `the keys are the flags that "pleiad server --help" lists`
		if similar := closest(e.key, flags); similar != "" {
			hint = fmt.Sprintf("did you mean %q?", similar)
		}
		wrong = append(wrong, fmt.Errorf("%s: unknown key %q; %s", e.place(), e.key, hint))
	}
	return errors.Join(wrong...)
}

// Apply sets the flags that the command line has not set. An empty variable counts as unset.
func (s Sources) Apply(flags *pflag.FlagSet) error {
	var wrong []error
	for _, e := range s.entries {
		if f := e.flag(flags); f != nil && !f.Changed {
			wrong = append(wrong, e.assign(f))
		}
	}
	flags.VisitAll(func(f *pflag.Flag) {
		text := strings.TrimSpace(s.getenv(Variable(f.Name)))
		if text == "" || f.Changed {
			return
		}
		if err := set(f, text); err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", Variable(f.Name), err))
		}
	})
	return errors.Join(wrong...)
}

// set replaces the value of a flag. Commas or spaces separate the items of a list.
func set(f *pflag.Flag, text string) error {
	value := flagvalue.Lenient(f)
	if list, ok := value.(pflag.SliceValue); ok {
		return list.Replace(strings.Fields(strings.ReplaceAll(text, ",", " ")))
	}
	return value.Set(text)
}

func namesOf(flags *pflag.FlagSet) (names []string) {
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	return names
}

// closest returns the flag that a wrong key probably means, or "".
func closest(key string, flags *pflag.FlagSet) string {
	key = strings.TrimPrefix(strings.NewReplacer("_", "-", ".", "-").Replace(strings.ToLower(key)), "pleiad-")
	names := namesOf(flags)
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
