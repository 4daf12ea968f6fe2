package model

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/pleiad/pleiad/internal/input"
)

// ClusterParameter is a parameter of a cluster's software, under the software's own name. A cluster has its value among its
// settings, but only if a user has set one.
type ClusterParameter struct {
	Name    string   `json:"name" example:"max_locks_per_transaction"`
	Type    string   `json:"type" enum:"string,integer,real,boolean,list"`
	Unit    string   `json:"unit,omitempty" doc:"Unit of the range, and of a value that names none." example:"8kB"`
	Minimum float64  `json:"minimum,omitempty" input:"number"`
	Maximum *float64 `json:"maximum,omitempty" input:"number" doc:"Default: 2147483647."`
	Choices []string `json:"choices,omitempty" input:"text ..255"`
	Pattern string   `json:"pattern,omitempty" input:"text ..1024" doc:"Regular expression that a string must match in full."`
	Default string   `json:"default,omitempty" input:"text ..1024" doc:"Omitted if it is empty, or depends on the node."`

	Change  SettingChange `json:"change,omitempty" enum:"fixed,reload,restart" doc:"How a running cluster takes a new value."`
	Setting string        `json:"setting,omitempty" doc:"Set if the parameter is another name for this setting, which then gets its value."`
}

const (
	// typeParameter is the type of a ClusterSetting that stands for a parameter. Its value is any text, or empty for the default.
	typeParameter = "parameter"
	maxParameter  = 1024 // bytes
)

// AsSetting describes how a cluster stores and changes the parameter.
func (p ClusterParameter) AsSetting() ClusterSetting {
	return ClusterSetting{Name: p.Name, Type: typeParameter, Change: p.Change}
}

// Parameter returns the parameter with this name, or nil.
func (k ClusterKind) Parameter(name string) *ClusterParameter {
	if i := slices.IndexFunc(k.Parameters, func(p ClusterParameter) bool { return p.Name == name }); i >= 0 {
		return &k.Parameters[i]
	}
	return nil
}

// SettingsIn returns all settings, and the parameters among some values.
func (k ClusterKind) SettingsIn(values map[string]string) []ClusterSetting {
	all := slices.Clone(k.Settings)
	for _, p := range k.Parameters {
		if values[p.Name] != "" {
			all = append(all, p.AsSetting())
		}
	}
	return all
}

// SettingNames returns the names of the settings, and then those of the parameters.
func (k ClusterKind) SettingNames() (names []string) {
	for _, s := range k.Settings {
		names = append(names, s.Name)
	}
	for _, p := range k.Parameters {
		names = append(names, p.Name)
	}
	return names
}

// Read returns the plain form of a value: a number in the parameter's unit, yes or no, or a text on one line. The value may
// stand in single quotes, as in a configuration file. The error completes a sentence that starts with the name.
func (p ClusterParameter) Read(text string) (string, error) {
	text = strings.TrimSpace(text)
	if len(text) >= 2 && text[0] == '\'' && text[len(text)-1] == '\'' {
		text = strings.ReplaceAll(text[1:len(text)-1], "''", "'")
	}
	if len(text) > maxParameter || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return "", fmt.Errorf("must be one line of at most %d bytes", maxParameter)
	}

	plain, isValid := p.plain(text)
	if !isValid {
		return "", fmt.Errorf("must be %s (was %q)", p.Allowed(), Clip(text))
	}
	return plain, nil
}

func (p ClusterParameter) plain(text string) (plain string, isValid bool) {
	switch p.Type {
	case "boolean":
		on, err := input.Bool(text)
		return map[bool]string{true: "yes", false: "no"}[on], err == nil
	case "integer", "real":
		n, err := p.number(text)
		isValid = err == nil && p.Minimum <= n && n <= p.most() && (p.Type == "real" || n == math.Trunc(n))
		return numberText(n), isValid
	case "list":
		plain, err := input.Rule{Type: input.TypeList, Choices: p.Choices}.Spell(text)
		return strings.Join(input.List(plain), ","), err == nil
	}

	if len(p.Choices) > 0 {
		plain, err := input.Keyword(text, p.Choices...)
		return plain, err == nil
	}
	matches, err := regexp.MatchString("^(?:"+cmp.Or(p.Pattern, ".*")+")$", text)
	return text, matches && err == nil
}

func (p ClusterParameter) most() float64 { return *cmp.Or(p.Maximum, new(float64(math.MaxInt32))) }

func numberText(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

// unit returns the parameter's unit as a size or as a duration. The other is 0.
func (p ClusterParameter) unit() (bytes int64, duration time.Duration) {
	amount := p.Unit
	if !strings.ContainsAny(amount, "0123456789") {
		amount = "1" + amount
	}
	if d, err := input.Duration(amount); err == nil {
		return 0, d
	}
	bytes, _ = input.Size(amount, 0) // 0 for a parameter without a unit
	return bytes, 0
}

// HasValidUnit reports whether the unit is empty, a size or a duration.
func (p ClusterParameter) HasValidUnit() bool {
	bytes, duration := p.unit()
	return p.Unit == "" || bytes > 0 || duration > 0
}

func (p ClusterParameter) number(text string) (float64, error) {
	n, err := input.Number(text)
	switch bytes, duration := p.unit(); {
	case err != nil && bytes > 0:
		size, err := input.Size(text, 0)
		return float64(size) / float64(bytes), err
	case err != nil && duration > 0:
		d, err := input.Duration(text)
		return float64(d) / float64(duration), err
	}
	return n, err
}

// Allowed describes the values of the parameter.
func (p ClusterParameter) Allowed() string {
	numbers := numberText(p.Minimum) + " to " + numberText(p.most())
	if p.Unit != "" {
		numbers += ", in " + p.Unit
	}

	switch {
	case p.Type == "boolean":
		return "on or off"
	case p.Type == "integer":
		return "an integer from " + numbers
	case p.Type == "real":
		return "a number from " + numbers
	case p.Type == "list" && len(p.Choices) > 0:
		return "a list of " + input.Alternatives(p.Choices)
	case len(p.Choices) > 0:
		return input.Alternatives(p.Choices)
	case p.Pattern != "":
		return "text that matches " + p.Pattern
	}
	return "text"
}

// resolveAliases gives each setting the value of the parameter that is another name for it. It changes values.
func (k ClusterKind) resolveAliases(values map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		p := k.Parameter(name)
		if p == nil || p.Setting == "" {
			continue
		}

		value, err := p.settingValue(*k.Setting(p.Setting), values[name])
		if err != nil {
			return Errorf(CodeInvalidEntity, "settings.%s %v", name, err).With("setting", name)
		}
		if own, isGiven := values[p.Setting]; isGiven && !isSameValue(own, value) {
			return Errorf(CodeInvalidEntity, "settings.%s=%s and %s=%s conflict, because they name the same value",
				name, Clip(values[name]), p.Setting, Clip(own)).With("setting", name).WithAction("remove one of them")
		}

		values[p.Setting] = value
		delete(values, name)
	}
	return nil
}

// settingValue converts a value for the parameter's setting. A setting has a size in MB, or as text with its unit.
func (p ClusterParameter) settingValue(s ClusterSetting, text string) (string, error) {
	if strings.TrimSpace(text) == "" {
		return "", nil
	}
	plain, err := p.Read(text)
	unit, _ := p.unit()
	if err != nil || unit == 0 {
		return plain, err
	}

	bytes, err := input.Size(plain, unit)
	switch {
	case err != nil || bytes%input.MB != 0:
		return "", fmt.Errorf("must be a whole number of MB (was %q)", Clip(text))
	case s.Type == "integer":
		return fmt.Sprint(bytes / input.MB), nil
	}
	return input.SizeSpellings(fmt.Sprint(bytes, "B"))[0], nil
}

func isSameValue(a, b string) bool {
	sizeA, errA := input.Size(a, input.MB)
	sizeB, errB := input.Size(b, input.MB)
	_, differs := input.Keyword(a, b)
	return differs == nil || errA == nil && errB == nil && sizeA == sizeB
}
