// Package addon validates the descriptions of add-ons, and decides which add-ons a cluster has
// and with which values. See docs/develop/adding-an-add-on.md for the format.
//
// The package is pure: it does no I/O, reads no clock and starts no goroutine.
package addon

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	maxAddOns    = 32  // in an image
	maxAddresses = 64  // of an add-on
	maxLine      = 256 // characters
)

var (
	namePattern = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$`)
	// fieldPattern matches the names that a template can use as fields.
	fieldPattern = regexp.MustCompile(`^[a-z][A-Za-z0-9]{0,31}$`)
	linePattern  = regexp.MustCompile(`^\PC+$`)
)

// isLine reports whether s is one line of text. A length in the pattern would slow down the start of
// every command, because the pattern's large character class is copied for each repetition.
func isLine(s string) bool {
	return utf8.RuneCountInString(s) <= maxLine && linePattern.MatchString(s)
}

func init() { yamlfile.Register[model.AddOn]("addon.yaml") }

// Parse reads the addon.yaml in the folder with the given name.
func Parse(name string, data []byte) (model.AddOn, error) {
	var a model.AddOn
	_, err := yamlfile.Decode("addon.yaml", data, &a)
	if err == nil {
		a.Name, a.Description = name, unfold(a.Description)
		for i := range a.Values {
			v := &a.Values[i]
			v.Description = unfold(v.Description)
			v.Default = Normalize(v.Setting(), v.Default)
		}
		err = validate(a)
	}
	if err != nil {
		return model.AddOn{}, fmt.Errorf("add-on %q: %w", name, err)
	}
	return a, nil
}

// unfold joins the lines of a text that was written after > or |.
func unfold(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", " ") }

// Validate checks the add-ons of an image, and that the image has those that they require.
func Validate(all []model.AddOn) error {
	if len(all) > maxAddOns {
		return fmt.Errorf("image has %d add-ons, limit is %d", len(all), maxAddOns)
	}
	index := func(name string) int {
		return slices.IndexFunc(all, func(a model.AddOn) bool { return a.Name == name })
	}
	for i, a := range all {
		if err := validate(a); err != nil {
			return fmt.Errorf("add-on %q: %w", model.Clip(a.Name), err)
		}
		if index(a.Name) != i {
			return fmt.Errorf("two add-ons are named %s", a.Name)
		}
		for _, name := range a.Requires {
			if index(name) < 0 {
				return fmt.Errorf("add-on %s requires %q, which is not in the image", a.Name, model.Clip(name))
			}
		}
	}
	return nil
}

func validate(a model.AddOn) error {
	switch {
	case !namePattern.MatchString(a.Name) || a.Name == "none":
		return fmt.Errorf(`name must match %s and must not be "none"`, namePattern)
	case !isLine(a.Version) || !isLine(a.Description):
		return errors.New("version and description must each be one line of 1 to 256 characters")
	case a.Addresses < 0 || a.Addresses > maxAddresses:
		return fmt.Errorf("addresses must be 0 to %d (was %d)", maxAddresses, a.Addresses)
	}
	for i, v := range a.Values {
		if !fieldPattern.MatchString(v.Name) || valueIndex(&a, v.Name) != i {
			return fmt.Errorf("values: name %q must be unique and match %s", model.Clip(v.Name), fieldPattern)
		}
		if err := validateValue(v); err != nil {
			return fmt.Errorf("values: %s: %w", v.Name, err)
		}
	}
	seen := map[string]bool{}
	for _, c := range a.Certificates {
		if !fieldPattern.MatchString(c.Name) || seen[c.Name] {
			return fmt.Errorf("certificates: name %q must be unique and match %s", model.Clip(c.Name), fieldPattern)
		}
		seen[c.Name] = true
		if _, err := DNSNames(&a, c, "cluster", nil); err != nil {
			return fmt.Errorf("certificates: %s: %w", c.Name, err)
		}
	}
	return nil
}

func validateValue(v model.AddOnValue) error {
	if _, err := regexp.Compile(v.Pattern); err != nil {
		return fmt.Errorf("pattern: %w", err)
	}
	switch {
	case !slices.Contains([]string{typeString, typeInteger, typeBoolean, typeList}, v.Type):
		return fmt.Errorf("type must be string, integer, boolean or list (was %q)", model.Clip(v.Type))
	case !isLine(v.Description):
		return errors.New("description must be one line of 1 to 256 characters")
	case v.Name == addressesValue && (v.Type != typeInteger || v.Minimum < 0 || v.Maximum > maxAddresses):
		return fmt.Errorf("must be an integer with limits between 0 and %d", maxAddresses)
	}
	if _, err := ParseValue(v.Setting(), v.Default); err != nil {
		return fmt.Errorf("default %w", err)
	}
	return nil
}
