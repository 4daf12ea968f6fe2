package model

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// Rule returns the definition by which the server reads the setting, from a command or from a form.
func (s ClusterSetting) Rule() input.Rule {
	switch s.Type {
	case "integer":
		most := *cmp.Or(s.Maximum, new(int64(math.MaxInt32)))
		return input.Rule{Type: input.TypeCount, Min: strconv.FormatInt(s.Minimum, 10), Max: strconv.FormatInt(most, 10)}
	case typeParameter:
		return input.Rule{Type: input.TypeText}
	case "boolean":
		return input.Rule{Type: input.TypeBool}
	case "list":
		return input.Rule{Type: input.TypeList, Choices: s.Choices}
	}
	return input.Rule{Type: input.TypeWord, Choices: s.Choices}
}

// Setting returns the value as a setting, whose rules it shares.
func (v AddOnValue) Setting() ClusterSetting {
	return ClusterSetting{Name: v.Name, Type: v.Type, Default: v.Default, Pattern: v.Pattern, Minimum: v.Minimum, Maximum: &v.Maximum}
}

// ClusterTypeOf returns the type that a user means by a name such as my-cache.
func ClusterTypeOf(name string) ClusterType {
	return ClusterType(strings.ReplaceAll(strings.ToUpper(strings.TrimSpace(name)), "-", "_"))
}

// RespellSettings returns values under the kind's own spelling of their names. A setting takes the place of a
// parameter that is another name for it.
func (k ClusterKind) RespellSettings(values map[string]string) (map[string]string, error) {
	isShadow := func(name string) bool { // it would make "MaxMemory" ambiguous
		_, isGiven := values[name]
		p := k.Parameter(name)
		return p != nil && !isGiven && isSameValue(name, p.Setting)
	}

	values, err := Respell("settings", values, slices.DeleteFunc(k.SettingNames(), isShadow), func(name string) string { return name })
	if err != nil {
		return nil, err
	}
	return values, k.resolveAliases(values)
}

// RespellSpec gives the roles and the settings in a request the kind's own spelling.
func (k ClusterKind) RespellSpec(spec *ClusterCreateSpec) (err error) {
	if spec.RoleCounts, err = Respell("roleCounts", spec.RoleCounts, k.Roles, func(r NodeRole) string { return r.Name }); err != nil {
		return err
	}
	if spec.RoleFlavors, err = Respell("roleFlavors", spec.RoleFlavors, k.Roles, func(r NodeRole) string { return r.Name }); err != nil {
		return err
	}
	spec.Settings, err = k.RespellSettings(spec.Settings)
	return err
}

// Respell is input.Rekey for a field of a request.
func Respell[T, V any](field string, values map[string]V, items []T, nameOf func(T) string) (map[string]V, error) {
	values, err := input.Rekey(values, items, nameOf)
	if err != nil {
		return nil, Errorf(CodeInvalidEntity, "%s: %v", field, err)
	}
	return values, nil
}
