package declared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// parseSetting returns a value with its type. Settings follow the rules of add-ons' values, whose
// text cannot add anything to a file or a command.
func parseSetting(s model.ClusterSetting, text string) (any, error) {
	value, err := addon.ParseValue(s, text)
	if err != nil {
		return nil, err
	}
	for item := range strings.SplitSeq(text, ",") {
		if len(s.Choices) > 0 && item != "" && !slices.Contains(s.Choices, item) {
			return nil, fmt.Errorf("must be %s (was %q)", input.Alternatives(s.Choices), model.Clip(item))
		}
	}
	if n, ok := value.(int64); ok {
		return int(n), nil // the type of len, and of numbers in templates
	}
	return value, nil
}

// settingsOf returns a cluster's settings with their types. Where the cluster has no valid value,
// as after an upgrade, the default applies.
func (d *spec) settingsOf(texts map[string]string) map[string]any {
	values := make(map[string]any, len(d.Settings))
	for _, s := range d.Settings {
		value, err := parseSetting(s, cmp.Or(texts[s.Name], s.Default))
		if err != nil {
			value, _ = parseSetting(s, s.Default) // Load has checked it
		}
		values[s.Name] = value
	}
	return values
}

// defaultSettings stores the defaults, so that another image's defaults do not change a cluster.
func (d *spec) defaultSettings(c *model.Cluster) {
	values := map[string]string{}
	maps.Copy(values, c.Settings)
	for _, s := range d.Settings {
		values[s.Name] = cmp.Or(values[s.Name], s.Default)
	}
	maps.DeleteFunc(values, func(name, value string) bool { return value == "" && d.settable().Parameter(name) != nil })

	if len(values) > 0 {
		c.Settings = values
	}
}

func (d *spec) validateSettings(c *model.Cluster) error {
	var names []string
	for _, s := range d.Settings {
		if _, err := parseSetting(s, cmp.Or(c.Settings[s.Name], s.Default)); err != nil {
			return model.Errorf(model.CodeInvalidEntity, "settings.%s %v", s.Name, err).With("setting", s.Name)
		}
		names = append(names, s.Name)
	}
	for _, p := range d.parameters {
		if text := c.Settings[p.Name]; text != "" {
			if _, err := p.Read(text); err != nil {
				return model.Errorf(model.CodeInvalidEntity, "settings.%s %v", p.Name, err).With("setting", p.Name)
			}
		}
	}

	if c.State != model.ClusterCreating { // a later image may drop a setting
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(c.Settings)) {
		if d.settable().Setting(name) == nil {
			return model.Errorf(model.CodeInvalidEntity, "clusters of type %s have no setting %q (they have: %s)", d.Type, model.Clip(name), cmp.Or(strings.Join(names, ", "), "none")).
				WithAction("see 'pleiad kind show %s'", d.Type)
		}
	}
	return nil
}
