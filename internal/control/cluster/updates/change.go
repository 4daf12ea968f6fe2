package updates

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/option"
	"github.com/pleiad/pleiad/internal/store"
)

// change is what a request makes of a cluster.
type change struct {
	kind          model.ClusterKind
	before, after *model.Cluster
	// rolling and disks describe the differences. The first must reach the nodes one at a time.
	rolling, disks []string
	grows          bool
	// setsSources is also set if they stay as they are, so that a repeated request waits for the nodes too.
	setsSources bool
	// previousPools are the pools whose labels, taints or settings change.
	previousPools []model.Pool
	// accounts are all that the cluster has afterwards, and newAccounts those that get a password.
	accounts, newAccounts model.Accounts
}

// newChange applies a request to a copy of a cluster. The kind has yet to validate the result.
func newChange(k model.ClusterKind, cl *model.Cluster, spec model.ClusterUpdateSpec) (c *change, err error) {
	c = &change{kind: k, before: cl, after: cl.Clone()}
	c.setsSources = spec.AllowedSources != nil && *spec.AllowedSources+cl.AllowedSources != ""
	return c, cmp.Or(
		c.setSettings(spec.Settings),
		c.setPools(spec.Pools),
		c.setFlavors(spec),
		option.Apply(k, c.after, spec.ClusterOptionChanges),
		c.setDisks(spec),
	)
}

// checkEndpoint lets the user's own endpoint change, but neither come nor go: the nodes are built for one kind of endpoint.
// An address that a host forwards stays with its cluster, as a floating one does.
func (c *change) checkEndpoint(r store.Reader) error {
	const createAnother = "create another cluster from its backup, with 'pleiad cluster create --from-backup %s'"

	switch was, host := c.before.EndpointHost, c.after.EndpointHost; {
	case was == host:
	case was == "" || host == "":
		return model.Errorf(model.CodeUnsupported, "endpointHost: cluster %s cannot switch between a floating address and an endpoint of your own", c.before.Name).
			WithAction(createAnother, c.before.Name)
	case len(ledger.Forwarders(r, was))+len(ledger.Forwarders(r, host)) > 0:
		return model.Errorf(model.CodeUnsupported, "endpointHost: cluster %s can neither get nor give up an address that a host forwards", c.before.Name).
			WithAction(createAnother, c.before.Name)
	}

	return nil
}

func (c *change) setSettings(values map[string]string) error {
	values, err := c.kind.RespellSettings(values)
	if err != nil {
		return err
	}
	c.after.Settings = map[string]string{}
	maps.Copy(c.after.Settings, c.before.Settings)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		s := c.kind.Setting(name)
		if s == nil {
			return c.unknownSetting(name)
		}
		was, value := cmp.Or(c.before.Settings[name], s.Default), cmp.Or(addon.Normalize(*s, values[name]), s.Default)
		if value == was {
			continue
		}
		if !s.Changeable() && c.kind.Parameter(name) != nil {
			return model.Errorf(model.CodeInvalidEntity, "settings.%s can only be set for a new cluster", name).With("setting", name).
				WithAction("create one with 'pleiad cluster create --from-backup %s --set %s=VALUE'", c.before.Name, name)
		}
		if !s.Changeable() {
			return model.Errorf(model.CodeInvalidEntity, "settings.%s is fixed in the image of cluster %s", name, c.before.Name).With("setting", name).
				WithAction("if 'pleiad kind show %s' says that it can change, upgrade the cluster first; otherwise create a new cluster", c.kind.Type)
		}

		c.after.Settings[name] = value
		storesNoDefault := c.kind.Has(model.FeatureAdvancedSettings) || c.kind.Parameter(name) != nil
		if value == s.Default && storesNoDefault {
			delete(c.after.Settings, name)
		}
		c.note(name, was, value)
	}
	return nil
}

// note records a difference that must reach the nodes, if there is one.
func (c *change) note(what, was, value string) {
	if was != value {
		c.rolling = append(c.rolling, fmt.Sprintf("%s from %s to %s", what, cmp.Or(model.Clip(was), "nothing"), cmp.Or(model.Clip(value), "nothing")))
	}
}

func (c *change) unknownSetting(name string) error {
	names := c.kind.SettingNames()
	err := model.Errorf(model.CodeInvalidEntity, "cluster %s has no setting %q", c.before.Name, model.Clip(name))
	switch closest, found := input.Closest(name, names); {
	case found:
		return err.WithAction("did you mean %s?", closest)
	case strings.Contains(name, ".") && c.kind.Has(model.FeatureAddOns):
		return err.WithAction("for the values of add-ons, see 'pleiad cluster add-on --help'")
	case len(c.kind.Parameters) > 0:
		return err.WithAction("'pleiad kind show %s' lists the settings, and the parameters that you can set", c.kind.Type)
	case len(names) > 0:
		return err.WithAction("choose among %s", strings.Join(names, ", "))
	}
	return err.WithAction("omit it: its type has none")
}

// roleOf returns the name of the role of a group's nodes, or "" if the kind has none for them.
func (c *change) roleOf(group string) string {
	in := model.GroupWorkers
	switch {
	case group == "":
		in = model.GroupControlPlane
	case group == model.ServiceGroup:
		in = model.GroupService
	case c.before.Pool(group).Role != "":
		return c.before.Pool(group).Role
	}
	return cmp.Or(c.kind.RoleIn(in), &model.NodeRole{}).Name
}

func (c *change) setFlavors(spec model.ClusterUpdateSpec) error {
	flavors := map[string]string{}
	for name, flavor := range spec.Flavors {
		flavors[strings.ToLower(name)] = flavor // as the names of all roles and pools are
	}
	var known []string
	for _, name := range c.after.GroupNames() {
		group, role := c.after.Group(name), c.roleOf(name)
		if role == "" {
			continue
		}
		title := role
		if c.after.Pool(name) != nil {
			title = name
		}
		known = append(known, role, title)
		if flavor := cmp.Or(flavors[title], flavors[role], spec.VMFlavor, group.Flavor); flavor != group.Flavor {
			c.rolling = append(c.rolling, fmt.Sprintf("flavor of %s from %s to %s", title, group.Flavor, model.Clip(flavor)))
			group.Flavor = flavor
		}
	}
	for _, name := range slices.Sorted(maps.Keys(flavors)) {
		if !slices.Contains(known, name) {
			return model.Errorf(model.CodeInvalidEntity, "flavors: cluster %s has no role or pool %q", c.before.Name, model.Clip(name)).
				WithAction("choose among %s", strings.Join(slices.Compact(slices.Sorted(slices.Values(known))), ", "))
		}
	}
	return nil
}

func (c *change) setDisks(spec model.ClusterUpdateSpec) error {
	was, limit := admission.DiskSize(c.kind, c.before), spec.DataDiskLimitGB
	size := cmp.Or(spec.DataDiskGB, was)
	switch {
	case spec.DataDiskGB == 0 && limit == nil:
		return nil
	case !c.kind.HasDataDisks():
		return model.Errorf(model.CodeUnsupported, "clusters of type %s have no data disks", c.kind.Type).WithAction("omit their size and their limit")
	case size < was:
		return model.Errorf(model.CodeInvalidEntity, "dataDiskGb must be at least %d, because disks cannot shrink (was %d)", was, size).
			WithAction("for smaller disks, create a new cluster from a backup")
	case limit != nil:
		if err := admission.CheckDiskLimit(*limit, size); err != nil {
			return err
		}
	}
	if c.grows = spec.DataDiskGB != 0; c.grows {
		c.after.DataDiskGB, c.disks = size, append(c.disks, fmt.Sprintf("data disks from %d to %d GB", was, size))
	}
	return nil
}

// running returns the record from which the change can be rolled back.
func (c *change) running(now int64) *model.RunningUpdate {
	u := &model.RunningUpdate{Settings: c.before.Settings, Flavors: map[string]string{}, Pools: c.previousPools, StartedTime: now}
	for _, name := range c.before.GroupNames() {
		u.Flavors[name] = c.before.Group(name).Flavor
	}
	if failed := c.before.Update; failed != nil {
		u.Held = failed.Held
	}
	return u
}
