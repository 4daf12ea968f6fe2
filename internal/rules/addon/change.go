package addon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Monitoring is the add-on that sends a cluster's data to the MonitoringStore. Kinds with
// model.FeatureMetrics get its input too.
const Monitoring = "monitoring"

// MonitoringStore is the add-on that collects the data of all clusters in a project. Enabling it
// needs a role on the project, so it is never enabled just because another add-on requires it.
const MonitoringStore = "monitoring-store"

// Initial returns the change that gives a new cluster its add-ons.
func Initial(image *model.NodeImage, spec model.ClusterCreateSpec) model.AddOnChange {
	change := model.AddOnChange{Enable: spec.AddOns, Values: spec.AddOnValues}
	for _, a := range image.AddOns {
		if a.Default && spec.AddOns == nil {
			change.Enable = append(change.Enable, a.Name)
		}
	}
	return change
}

// Apply returns a cluster's add-ons after a change, including those that they require. An empty
// change checks that they work with the image. Apply does not assign addresses.
func Apply(image *model.NodeImage, c *model.Cluster, change model.AddOnChange) ([]model.ClusterAddOn, error) {
	for _, name := range slices.Concat(change.Enable, change.Disable, slices.Sorted(maps.Keys(change.Values))) {
		if image.AddOn(name) == nil {
			return nil, unknown(image, name)
		}
	}
	enabled, err := enabledAfter(image, c, change)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(change.Values)) {
		if !slices.Contains(enabled, name) {
			return nil, model.Errorf(model.CodeInvalidEntity, "cannot set values of add-on %s, which is not enabled", name).WithAction("enable it")
		}
	}
	var after []model.ClusterAddOn
	for _, name := range enabled {
		a, err := configure(image.AddOn(name), c, change.Values[name])
		if err != nil {
			return nil, err
		}
		after = append(after, a)
	}
	for _, a := range c.AddOns {
		if !slices.Contains(enabled, a.Name) {
			a.Removing, a.Values, a.Health = true, nil, Health(model.AddOnPending, "waiting to be removed")
			after = append(after, a)
		}
	}
	return after, nil
}

// enabledAfter returns the names of the enabled add-ons, each after those that it requires.
func enabledAfter(image *model.NodeImage, c *model.Cluster, change model.AddOnChange) ([]string, error) {
	wanted := slices.Clone(change.Enable)
	for _, a := range c.AddOns {
		if image.AddOn(a.Name) == nil {
			return nil, unknown(image, a.Name).WithAction("disable the add-on first, or use an image that has it")
		}
		if !a.Removing && !slices.Contains(change.Disable, a.Name) {
			wanted = append(wanted, a.Name)
		}
	}
	var enabled []string
	seen := map[string]bool{}
	var add func(names []string)
	add = func(names []string) {
		for _, name := range names {
			if !seen[name] {
				seen[name] = true
				add(image.AddOn(name).Requires)
				enabled = append(enabled, name)
			}
		}
	}
	slices.Sort(wanted)
	add(wanted)
	for _, name := range change.Disable {
		if slices.Contains(change.Enable, name) {
			return nil, model.Errorf(model.CodeInvalidEntity, "cannot both enable and disable add-on %s", name)
		}
		for _, other := range enabled {
			if slices.Contains(image.AddOn(other).Requires, name) {
				return nil, model.Errorf(model.CodeInvalidEntity, "cannot disable add-on %s: %s requires it", name, other).
					WithAction("disable %s too, or keep %s enabled", other, name)
			}
		}
	}
	for _, name := range enabled {
		if slices.Contains(image.AddOn(name).Requires, MonitoringStore) && !slices.Contains(wanted, MonitoringStore) {
			return nil, model.Errorf(model.CodeInvalidEntity, "add-on %s requires %s, which is not enabled", name, MonitoringStore).
				WithAction("enable %s too, which needs a role on the project", MonitoringStore)
		}
	}
	return enabled, nil
}

// configure returns an enabled add-on with changed values.
func configure(offered *model.AddOn, c *model.Cluster, set map[string]string) (model.ClusterAddOn, error) {
	before := cmp.Or(c.AddOn(offered.Name), &model.ClusterAddOn{Name: offered.Name})
	a := *before
	a.Removing, a.Values = false, map[string]string{}
	maps.Copy(a.Values, before.Values)
	set, err := model.Respell(offered.Name, set, offered.Values, func(v model.AddOnValue) string { return v.Name })
	if err != nil {
		return a, err
	}
	for name, value := range set {
		if i := valueIndex(offered, name); i >= 0 {
			value = Normalize(offered.Values[i].Setting(), value)
		}
		a.Values[name] = value
	}
	if _, err := Values(offered, a.Values); err != nil {
		return a, err
	}
	for _, cert := range offered.Certificates {
		if _, err := DNSNames(offered, cert, c.Name, a.Values); err != nil {
			return a, err
		}
	}
	maps.DeleteFunc(a.Values, func(_, v string) bool { return v == "" })
	if len(a.Values) == 0 {
		a.Values = nil // as it is when read from the store
	}
	if before.Removing || before.Health.Reason == "" || !maps.Equal(a.Values, before.Values) {
		a.Health = Health(model.AddOnPending, "waiting to be applied")
	}
	return a, nil
}

func unknown(image *model.NodeImage, name string) *model.Error {
	var names []string
	for _, a := range image.AddOns {
		names = append(names, a.Name)
	}
	return model.Errorf(model.CodeInvalidEntity, "the node image has no add-on %q (it has: %s)", model.Clip(name), cmp.Or(strings.Join(names, ", "), "none"))
}

// Health returns the condition of an add-on for one of the reasons that package model lists.
// It truncates the message, which may come from a node.
func Health(reason, message string) model.Condition {
	c := model.Condition{Type: "Healthy", Status: "False", Reason: reason, Message: fmt.Sprintf("%.1000s", message)}
	switch reason {
	case model.AddOnAvailable:
		c.Status = "True"
	case model.AddOnUnknown:
		c.Status = "Unknown"
	}
	return c
}
