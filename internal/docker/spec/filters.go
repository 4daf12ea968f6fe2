package spec

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/events"
	"github.com/moby/moby/api/types/network"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Filters are the conditions of a list, by name. An object must meet one value of each, and all of its labels.
type Filters map[string]map[string]bool

// ParseFilters reads the parameter "filters" in either of its two forms, and refuses names that are not known.
func ParseFilters(text string, known ...string) (Filters, error) {
	f, lists := Filters{}, map[string][]string{}
	if json.Unmarshal([]byte(text), &lists) == nil {
		for name, values := range lists {
			f[name] = map[string]bool{}
			for _, value := range values {
				f[name][value] = true
			}
		}
	} else if err := json.Unmarshal([]byte(text), &f); text != "" && err != nil {
		return nil, Invalid("invalid filter: %v", err)
	}
	for name := range f {
		if !slices.Contains(known, name) {
			return nil, Invalid("invalid filter %q", model.Clip(name)).WithAction("use one of %s", strings.Join(known, ", "))
		}
	}
	return f, nil
}

// Only returns some of the filters as the parameter "filters".
func (f Filters) Only(names ...string) string {
	some := Filters{}
	for _, name := range names {
		if len(f[name]) > 0 {
			some[name] = f[name]
		}
	}
	text, _ := json.Marshal(some) // it has only strings
	return string(text)
}

// Any reports whether a filter is absent, or has a value that matches.
func (f Filters) Any(name string, matches func(value string) bool) bool {
	return len(f[name]) == 0 || slices.ContainsFunc(slices.Collect(maps.Keys(f[name])), matches)
}

// Is reports whether a filter is absent, or has one of the values.
func (f Filters) Is(name string, values ...string) bool {
	return f.Any(name, func(v string) bool { return slices.Contains(values, v) })
}

// Flag reports whether a filter is absent, or agrees with a fact.
func (f Filters) Flag(name string, fact bool) bool {
	return f.Any(name, func(v string) bool { return IsTrue(v) == fact })
}

// Matches reports whether a filter is absent, or has a regular expression that matches one of the texts.
func (f Filters) Matches(name string, texts ...string) bool {
	return f.Any(name, func(v string) bool {
		pattern, err := regexp.Compile(v)
		return err == nil && slices.ContainsFunc(texts, pattern.MatchString)
	})
}

// HasID reports whether the filter "id" is absent, or has the start of an id.
func (f Filters) HasID(id string) bool {
	return f.Any("id", func(v string) bool { return strings.HasPrefix(id, v) })
}

// HasLabels applies the filters "label" and "label!".
func (f Filters) HasLabels(labels map[string]string) bool {
	hasAll := func(filter string) bool {
		for wanted := range f[filter] {
			name, value, exact := strings.Cut(wanted, "=")
			if got, found := labels[name]; !found || exact && got != value {
				return false
			}
		}
		return true
	}
	return hasAll("label") && (len(f["label!"]) == 0 || !hasAll("label!"))
}

// Until returns the time of the filter "until" in milliseconds, or now. A prune leaves objects that are newer.
func (f Filters) Until(now time.Time) (int64, error) {
	for text := range f["until"] {
		until, err := ParseTime(text, now)
		if err != nil {
			return 0, err
		}
		now = time.UnixMilli(min(now.UnixMilli(), until.UnixMilli()))
	}
	return now.UnixMilli(), nil
}

// ParseTime reads a time as Docker's clients send it, or as people type it.
func ParseTime(text string, now time.Time) (time.Time, error) {
	if seconds, err := strconv.ParseFloat(text, 64); err == nil {
		return time.UnixMilli(int64(seconds * 1000)), nil
	}
	t, err := input.Time(text, now)
	if err != nil {
		return t, Invalid("invalid time: %v", err)
	}
	return t, nil
}

// IsTrue reads a Boolean parameter as the Engine does.
func IsTrue(text string) bool {
	return !slices.Contains([]string{"", "0", "no", "false", "none"}, strings.ToLower(strings.TrimSpace(text)))
}

// Meets applies the filters of a list of containers that need nothing but the record.
func (c *Container) Meets(f Filters) bool {
	inNetwork := func(text string) bool {
		return slices.ContainsFunc(c.Memberships(), func(m Membership) bool { return m.Network == text || strings.HasPrefix(m.NetworkID, text) })
	}
	return f.HasID(c.ID) && f.Matches("name", c.Name, "/"+c.Name) && f.HasLabels(c.Labels) && f.Is("volume", c.Volumes...) && f.Any("network", inNetwork)
}

// EventMeets applies the filters of a stream to the event of a container.
func EventMeets(e events.Message, f Filters) bool {
	action, _, _ := strings.Cut(string(e.Action), ":") // the rest is a command or a status
	about := e.Actor.Attributes
	isContainer := func(text string) bool { return text == about["name"] || strings.HasPrefix(e.Actor.ID, text) }
	return f.Is("type", string(e.Type)) && f.Is("scope", e.Scope) && f.Is("event", action, string(e.Action)) &&
		f.Any("container", isContainer) && f.Is("image", about["image"]) && f.HasLabels(about)
}

// NetworkMeets applies the filters of a list of networks.
func NetworkMeets(n network.Inspect, f Filters) bool {
	origin := "custom"
	if IsBuiltIn(n.Name) {
		origin = "builtin"
	}
	return f.HasID(n.ID) && f.Matches("name", n.Name) && f.HasLabels(n.Labels) && f.Is("driver", n.Driver) && f.Is("scope", n.Scope) &&
		f.Is("type", origin) && f.Flag("dangling", len(n.Containers) == 0 && !IsBuiltIn(n.Name))
}
