package addon

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Types of values.
const (
	typeString  = "string"
	typeInteger = "integer"
	typeBoolean = "boolean"
	typeList    = "list"
)

// addressesValue is the value with which users choose the number of floating addresses.
const addressesValue = "addresses"

const (
	maxValue = 4096 // bytes
	maxItems = 32
)

var (
	// plainText has no white space, quotes, commas or brackets, so it cannot add anything to a
	// YAML document, even if a template forgets to quote it.
	plainText = regexp.MustCompile(`^[A-Za-z0-9*._:/@=+-]*[A-Za-z0-9/=]$`)
	dnsName   = regexp.MustCompile(`^(\*\.)?[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*$`)
	// internalName matches the names under which pods reach the API server and other Services.
	// They trust the cluster's CA, so users must not get its certificates for these names.
	internalName = regexp.MustCompile(`(^|\.)(svc|cluster\.local|default|kube-system)$|^(kubernetes|localhost)$`)
)

// Values returns all values of an add-on, each with its type: those that are set, and the
// defaults of the others.
func Values(a *model.AddOn, set map[string]string) (map[string]any, error) {
	values := make(map[string]any, len(a.Values))
	for _, v := range a.Values {
		parsed, err := ParseValue(v.Setting(), cmp.Or(set[v.Name], v.Default))
		if err != nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "%s.%s %v", a.Name, v.Name, err)
		}
		values[v.Name] = parsed
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if values[name] == nil {
			return nil, model.Errorf(model.CodeInvalidEntity, "add-on %s has no value %q (it has: %s)",
				a.Name, model.Clip(name), cmp.Or(strings.Join(slices.Sorted(maps.Keys(values)), ", "), "none"))
		}
	}
	return values, nil
}

// Effective returns the text of all values of an add-on: those that are set, and the defaults of the others.
func Effective(a *model.AddOn, set map[string]string) map[string]string {
	values := make(map[string]string, len(a.Values))
	for _, v := range a.Values {
		values[v.Name] = cmp.Or(set[v.Name], v.Default)
	}
	return values
}

// Addresses returns the number of floating addresses that an add-on with valid values needs.
func Addresses(a *model.AddOn, set map[string]string) int {
	if n, err := strconv.Atoi(text(a, set, addressesValue)); err == nil {
		return n
	}
	return a.Addresses
}

// DNSNames returns the names of one of an add-on's certificates in a cluster.
func DNSNames(a *model.AddOn, c model.AddOnCertificate, cluster string, set map[string]string) ([]string, error) {
	var names []string
	for _, name := range c.DNSNames {
		if value, ok := strings.CutPrefix(name, "$"); ok && valueIndex(a, value) >= 0 {
			chosen := items(text(a, set, value))
			if i := slices.IndexFunc(chosen, internalName.MatchString); i >= 0 {
				return nil, model.Errorf(model.CodeInvalidEntity, "%s.%s: %q is reserved for the cluster's own services", a.Name, value, model.Clip(chosen[i])).
					WithAction("use a domain of your own")
			}
			names = append(names, chosen...)
		} else {
			names = append(names, strings.ReplaceAll(name, "$cluster", strings.ToLower(cluster)))
		}
	}
	for _, name := range names {
		if !dnsName.MatchString(name) {
			return nil, model.Errorf(model.CodeInvalidEntity, "add-on %s cannot get a certificate for %q, which is not a lower-case DNS name", a.Name, model.Clip(name))
		}
	}
	return names, nil
}

func valueIndex(a *model.AddOn, name string) int {
	return slices.IndexFunc(a.Values, func(v model.AddOnValue) bool { return v.Name == name })
}

// text returns a value or its default, or "" if the add-on has no such value.
func text(a *model.AddOn, set map[string]string, name string) string {
	if i := valueIndex(a, name); i >= 0 {
		return cmp.Or(set[name], a.Values[i].Default)
	}
	return ""
}

func items(list string) []string {
	if list == "" {
		return []string{}
	}
	return strings.Split(list, ",")
}

// Normalize returns the one spelling of a value that ParseValue reads, also in earlier releases.
// It leaves an invalid value for ParseValue to refuse.
func Normalize(v model.ClusterSetting, text string) string {
	text = strings.TrimSpace(text)
	if plain, err := v.Rule().Spell(text); err == nil {
		text = plain
	}
	if v.Type != typeString || v.Pattern == "" {
		return text
	}
	// A pattern such as [0-9]+(mb|gb) says how the software spells sizes.
	for _, spelling := range append([]string{text}, input.SizeSpellings(text)...) {
		if checkText(v, spelling) == nil {
			return spelling
		}
	}
	return text
}

// ParseValue returns a value of an add-on, or a setting of a kind, with its type. The error completes a
// sentence that starts with its name.
func ParseValue(v model.ClusterSetting, s string) (any, error) {
	if len(s) > maxValue {
		return nil, fmt.Errorf("has %d bytes, limit is %d", len(s), maxValue)
	}
	switch v.Type {
	case typeInteger:
		n, err := strconv.ParseInt(s, 10, 64)
		if _, outside := v.Rule().Read(s); err != nil || outside != nil {
			return nil, fmt.Errorf("must be an integer from %s (was %q)", v.Rule().Range(), model.Clip(s))
		}
		return n, nil
	case typeBoolean:
		if s != "true" && s != "false" {
			return nil, fmt.Errorf("must be true or false (was %q)", model.Clip(s))
		}
		return s == "true", nil
	case typeList:
		list := items(s)
		if len(list) > maxItems {
			return nil, fmt.Errorf("has %d items, limit is %d", len(list), maxItems)
		}
		for _, item := range list {
			if err := checkText(v, item); err != nil {
				return nil, err
			}
		}
		return list, nil
	}
	if s == "" {
		return s, nil
	}
	return s, checkText(v, s)
}

func checkText(v model.ClusterSetting, s string) error {
	if !plainText.MatchString(s) {
		return fmt.Errorf("may contain only letters, digits and *._:/@=+-, and must end with a letter, a digit, / or = (was %q)", model.Clip(s))
	}
	if v.Pattern == "" {
		return nil
	}
	if ok, err := regexp.MatchString("^(?:"+v.Pattern+")$", s); err != nil || !ok {
		return fmt.Errorf("must match %s (was %q)", v.Pattern, model.Clip(s))
	}
	return nil
}
