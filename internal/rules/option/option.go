// Package option reads the declaration of a cluster's plain options, model.ClusterOptions, for all that need to treat them alike.
//
// A field there has these tags:
//
//   - json: its name in the API and in documents.
//   - input: its input.Rule, unless it is a switch. syntax, if any, names a further check in this package.
//     A text also has the API's maxLength.
//   - needs: "dataDisks" if only types with data disks have it.
//   - flag: the name of its flag, and the word of its doc that stands for its value.
//   - title and doc: its label, and a sentence about it.
//
// The package is pure.
package option

import (
	"fmt"
	"net/netip"
	"reflect"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/sources"
	"github.com/pleiad/pleiad/internal/input/window"
	"github.com/pleiad/pleiad/internal/model"
)

// Option is one field of model.ClusterOptions.
type Option struct {
	model.ClusterOption
	// Flag has no dashes in front. Placeholder stands for its value in the help.
	Flag, Placeholder string

	field reflect.StructField
	rule  input.Rule
}

// syntaxes check the texts that an input.Rule cannot.
var syntaxes = map[string]func(string) error{
	"window": func(text string) error {
		_, err := window.Parse(text)
		return err
	},
	"host": func(text string) error {
		if a, err := netip.ParseAddr(text); err == nil && a.Is4() {
			return nil
		}
		if name, err := input.DNSName(text); err != nil || name != strings.ToLower(text) || strings.Contains(name, "*") {
			return fmt.Errorf("must be a DNS name or an IPv4 address, without a scheme or a port (was %q)", model.Clip(text))
		}
		return nil
	},
	"sources": func(text string) error {
		_, err := sources.Parse(text)
		return err
	},
}

// All are the options in the order of their declaration.
var All = declared()

func declared() (all []Option) {
	for f := range reflect.TypeFor[model.ClusterOptions]().Fields() {
		o := Option{field: f}
		if !o.IsSwitch() {
			o.rule = input.MustRule(f.Tag.Get("input"))
		}
		o.Name, _, _ = strings.Cut(f.Tag.Get("json"), ",")
		o.Flag, o.Placeholder, _ = strings.Cut(f.Tag.Get("flag"), " ")
		o.Title, o.Description, o.Type = f.Tag.Get("title"), f.Tag.Get("doc"), "string"
		o.Maximum, _ = strconv.Atoi(o.rule.Max) // 0 if it has none

		if o.IsNumber() {
			o.Type = "integer"
		}
		if o.IsSwitch() {
			o.Type = "boolean"
		}
		if o.rule.Type == input.TypeGigabytes {
			o.Unit = "GB"
		}
		all = append(all, o)
	}
	return all
}

// IsNumber reports whether the option is an int.
func (o Option) IsNumber() bool { return o.field.Type.Kind() == reflect.Int }

// IsSwitch reports whether the option is a bool.
func (o Option) IsSwitch() bool { return o.field.Type.Kind() == reflect.Bool }

func (o Option) suits(k model.ClusterKind) bool {
	return o.field.Tag.Get("needs") != "dataDisks" || k.HasDataDisks()
}

// Of describes the options that a type of cluster has.
func Of(k model.ClusterKind) (described []model.ClusterOption) {
	for _, o := range All {
		if o.suits(k) {
			described = append(described, o.ClusterOption)
		}
	}
	return described
}

// in returns the option's field in a struct, or in what a pointer points to. The client's types have the same fields.
func (o Option) in(object any) reflect.Value {
	return reflect.Indirect(reflect.ValueOf(object)).FieldByName(o.field.Name)
}

// Text returns the option's value in a cluster with its unit, or "" if it is off.
func (o Option) Text(cluster any) string {
	value := o.in(cluster)
	switch {
	case value.IsZero():
		return ""
	case o.IsSwitch():
		return "on"
	}
	return strings.TrimSpace(fmt.Sprint(value, " ", o.Unit))
}

// Set puts an int, a string or a bool into the request that a pointer points to.
func (o Option) Set(request, value any) {
	field := o.in(request)
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
	}
	reflect.Indirect(field).Set(reflect.ValueOf(value))
}

// Apply checks the options of a request, and gives them to a cluster of type k. The request is a model.ClusterOptions or
// a model.ClusterOptionChanges.
func Apply(k model.ClusterKind, cl *model.Cluster, request any) error {
	for _, o := range All {
		given := o.in(request)
		if given.IsZero() {
			continue
		}

		value, err := o.check(k, reflect.Indirect(given).Interface())
		if err != nil {
			return err
		}
		o.Set(cl, value)
	}
	return nil
}

func (o Option) check(k model.ClusterKind, value any) (any, error) {
	if !o.suits(k) {
		return nil, model.Errorf(model.CodeUnsupported, "%s: clusters of type %s have no data disks", o.Name, k.Type).WithAction("omit it")
	}
	if o.IsSwitch() {
		return value, nil
	}

	text := strings.TrimSpace(fmt.Sprint(value))
	_, err := o.rule.Read(text)
	if syntax := syntaxes[o.field.Tag.Get("syntax")]; err == nil && syntax != nil && text != "" {
		err = syntax(text)
	}

	switch {
	case err != nil:
		return nil, model.Errorf(model.CodeInvalidEntity, "%s: %v", o.Name, err).WithAction("correct it, or turn it off with %s", o.Off())
	case o.IsNumber():
		return value, nil
	}
	return text, nil
}

// Off is the value that turns the option off, as users type it.
func (o Option) Off() string {
	switch {
	case o.IsNumber():
		return "0"
	case o.IsSwitch():
		return "false"
	}
	return `""`
}

// DropUnsuited turns off the options that a cluster's new type does not have.
func DropUnsuited(k model.ClusterKind, cl *model.Cluster) {
	for _, o := range All {
		if !o.suits(k) {
			o.in(cl).SetZero()
		}
	}
}
