package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// shapeFlags are the flags of a new cluster whose meaning depends on its type.
type shapeFlags struct {
	workers, controlPlane int
	roles, values         []string
	cni                   string

	// kind is the description of the enabled type, or nil if the server gives none. fill sets it.
	kind *types.ClusterKind
}

func (f *shapeFlags) add(s *session, c *cobra.Command, spec *types.ClusterCreateSpec) {
	flagGroup(c, ownFlags, func(set *pflag.FlagSet) {
		set.StringVarP(&spec.Type, "type", "k", "", "`TYPE` of the cluster; \"pleiad kind list\" shows the types")
		set.IntVarP(&f.workers, "worker-count", "c", 1, "`NUMBER` of workers; a type can have its own default")
		set.IntVar(&f.controlPlane, "control-plane", 1, "`NUMBER` of control plane nodes, usually 1, 3 or 5; a type can have its own default")
		set.StringSliceVar(&f.roles, "role", nil, "number of nodes in a role of the type as `NAME=COUNT`; may be repeated")
		set.StringArrayVar(&f.values, "set", nil, "setting or parameter of the type as `NAME=VALUE`, or of an add-on as ADD-ON.NAME=VALUE; may be repeated")
	})
	must(c.RegisterFlagCompletionFunc("type", completeEnabledTypes(s)))
	must(c.RegisterFlagCompletionFunc("role", completeForType(s, roleWords)))
	must(c.RegisterFlagCompletionFunc("set", completeForType(s, settingWords)))
}

// fill sets the type, the settings and the counts that the user gives or answers. The questions
// come in Photon's order, because scripts pipe their answers in.
func (f *shapeFlags) fill(ctx context.Context, s *session, c *cobra.Command, spec *types.ClusterCreateSpec) error {
	if err := f.parse(c, spec); err != nil {
		return err
	}
	all, err := kindsFor(ctx, s, spec)
	if err != nil {
		return err
	}
	guided := spec.Type == "" && s.prompt.attended()
	typeQuestion := question{flag: "type", prompt: "Cluster type", value: &spec.Type, fallback: proposedType(all)}
	if len(all) > 1 {
		typeQuestion.prompt += ", one of " + typeNames(all)
	}
	if err := s.prompt.ask(typeQuestion); err != nil {
		return err
	}
	api, err := s.conn.api()
	if err != nil {
		return err
	}
	spec.Type = typeMeant(ctx, api, spec.Type)
	f.kind = kindNamed(all, spec.Type)
	if f.kind != nil && len(f.kind.Parameters) > 0 {
		takeForParameters(spec)
	}

	// Another image may define the type differently, so only the server can check the names then.
	if f.kind != nil && !c.Flags().Changed("image-id") {
		if err := checkNames(f.kind, spec); err != nil {
			return err
		}
	}
	if f.kind != nil && f.kind.Has(types.FeatureAdvancedSettings) { // for other types, scripts may rely on the last value
		if _, err := parseSettings(slices.DeleteFunc(slices.Clone(f.values), isOfAddOn)); err != nil {
			return err
		}
	}
	if c.Flags().Changed("from-backup") { // a copy gets the original's pools
		return nil
	}
	k := cmp.Or(f.kind, assumedKind(spec.Type))
	if err := askForWorkers(s.prompt, k, spec); err != nil || !guided || k.Has(types.FeatureAdvancedSettings) {
		return err
	}
	return askForSettings(s.prompt, k, spec)
}

func (f *shapeFlags) parse(c *cobra.Command, spec *types.ClusterCreateSpec) (err error) {
	if c.Flags().Changed("worker-count") {
		spec.WorkerCount = &f.workers
	}
	if c.Flags().Changed("control-plane") {
		spec.ControlPlaneCount = &f.controlPlane
	}
	if c.Flags().Changed("data-disk-size") && spec.DataDiskGB < 1 {
		return usagef("--data-disk-size must be at least 1 (was %d)", spec.DataDiskGB)
	}
	spec.RoleCounts, spec.Settings = map[string]int{}, map[string]string{}
	for _, text := range f.roles {
		name, count, err := parseRoleCount(text)
		if err != nil {
			return err
		}
		spec.RoleCounts[name] = count
	}
	if f.cni != "" {
		spec.Settings[model.SettingCNI] = f.cni
	}
	var ofAddOns []string
	for _, text := range f.values {
		switch name, value, hasValue := strings.Cut(text, "="); {
		case !hasValue || name == "":
			return usagef("--set must be NAME=VALUE or ADD-ON.NAME=VALUE (was %q)", text)
		case isOfAddOn(text):
			ofAddOns = append(ofAddOns, text)
		default:
			spec.Settings[name] = value
		}
	}
	spec.AddOnValues, err = parseAddOnValues(ofAddOns)
	return err
}

// takeForParameters corrects the names with a dot, such as pg_stat_statements.max, for a type that has no add-ons.
func takeForParameters(spec *types.ClusterCreateSpec) {
	for prefix, values := range spec.AddOnValues {
		for name, value := range values {
			spec.Settings[prefix+"."+name] = value
		}
	}
	spec.AddOnValues = nil
}

func isOfAddOn(setting string) bool {
	name, _, _ := strings.Cut(setting, "=")
	return strings.Contains(name, ".")
}

// parseSettings reads the values of the flag --set. It refuses a second value for a name, because users
// may expect it to extend the first.
func parseSettings(texts []string) (map[string]string, error) {
	settings := map[string]string{}
	for _, text := range texts {
		name, value, hasValue := strings.Cut(text, "=")
		name = strings.TrimSpace(name)
		if !hasValue {
			return nil, usagef("--set must be NAME=VALUE (was %q)", text)
		}
		if first, given := settings[name]; given && first != value {
			return nil, usagef("the setting %s has two values; give it once, with all its items in one value", name)
		}
		settings[name] = value
	}
	return settings, nil
}

func parseRoleCount(text string) (name string, count int, _ error) {
	name, number, _ := strings.Cut(text, "=")
	name = strings.TrimSpace(name)
	count, err := parseCount("--role", number)
	if err != nil || name == "" {
		return "", 0, usagef("--role must be NAME=COUNT with a count of 0 or more (was %q)", text)
	}
	return name, count, nil
}

// kindsFor returns the enabled types. An earlier server has none, and can serve a spec only if that
// uses none of the fields which it would ignore.
func kindsFor(ctx context.Context, s *session, spec *types.ClusterCreateSpec) ([]types.ClusterKind, error) {
	api, err := s.conn.api()
	if err != nil {
		return nil, err
	}
	all, err := enabledKinds(ctx, api)
	switch {
	case !errors.Is(err, errNoKinds):
		return all, err
	case len(spec.Settings) > 0 || len(spec.RoleCounts) > 0 || spec.DataDiskGB > 0:
		return nil, usagef("%w; omit --role, --data-disk-size and --set NAME=VALUE", err)
	}
	return nil, nil
}

// checkNames refuses roles and settings that a type does not have.
func checkNames(k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
	respelled := &model.ClusterCreateSpec{RoleCounts: spec.RoleCounts, Settings: spec.Settings}
	if err := convert.To[*model.ClusterKind](k).RespellSpec(respelled); err != nil {
		return err
	}
	spec.RoleCounts, spec.Settings = respelled.RoleCounts, respelled.Settings
	for _, name := range slices.Sorted(maps.Keys(spec.RoleCounts)) {
		if k.Role(name) == nil {
			return unknownRole(k, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(spec.Settings)) {
		if k.Setting(name) == nil && len(k.Parameters) > 0 {
			return unknownParameter(k, name)
		}
		if k.Setting(name) == nil {
			return usagef("type %s has no setting %q; see \"pleiad kind show %[1]s\", or write ADD-ON.NAME=VALUE for an add-on", k.Type, name)
		}
	}
	return nil
}

func unknownParameter(k *types.ClusterKind, name string) error {
	if closest, found := input.Closest(name, convert.To[*model.ClusterKind](k).SettingNames()); found {
		return usagef("type %s has no setting %q; did you mean %s?", k.Type, name, closest)
	}
	return usagef("type %s has no setting %q; \"pleiad kind show %[1]s\" lists the settings, and the parameters that you can set", k.Type, name)
}

func askForWorkers(p *prompter, k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
	role := k.RoleIn(types.GroupWorkers)
	if role == nil || spec.WorkerCount != nil {
		return nil
	}
	if _, given := spec.RoleCounts[role.Name]; given {
		return nil
	}
	answer, fallback := "", strconv.Itoa(role.DefaultCount)
	err := p.ask(question{flag: "worker-count", prompt: capitalized(role.Name) + " count", value: &answer, fallback: fallback})
	if err != nil || answer == fallback {
		return err
	}
	count, err := parseCount("--worker-count", answer)
	if err != nil {
		return err
	}
	spec.WorkerCount = &count
	return nil
}

func askForSettings(p *prompter, k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
	for _, setting := range k.Settings {
		if _, given := spec.Settings[setting.Name]; given {
			continue
		}
		fmt.Fprintln(p.out, oneLine(setting.Description))
		var answer string
		prompt := oneLine(setting.Name + ", " + allowedText(setting))
		if err := p.ask(question{prompt: prompt, value: &answer, fallback: setting.Default, optional: true}); err != nil {
			return err
		}
		if answer != setting.Default {
			spec.Settings[setting.Name] = answer
		}
	}
	return nil
}

// pinCounts writes the numbers of control plane nodes and workers into the template of a warm pool,
// where its list reads them.
func (f *shapeFlags) pinCounts(spec *types.ClusterCreateSpec) {
	k := cmp.Or(f.kind, assumedKind(spec.Type))
	pin := func(count **int, group types.RoleGroup) {
		role := k.RoleIn(group)
		switch {
		case *count != nil:
		case role == nil:
			*count = new(0)
		default:
			*count = new(role.DefaultCount)
			if given, ok := spec.RoleCounts[role.Name]; ok {
				*count = &given
				delete(spec.RoleCounts, role.Name)
			}
		}
	}
	pin(&spec.ControlPlaneCount, types.GroupControlPlane)
	pin(&spec.WorkerCount, types.GroupWorkers)
}

// warnOfNewCluster warns about the untested roles of a cluster that the server has accepted.
func (s *session) warnOfNewCluster(ctx context.Context, api *client.Client, id string) {
	var k *types.ClusterKind
	c, err := api.Clusters.Get(ctx, id)
	if err == nil {
		k, err = kindOf(ctx, api, c)
	}
	if err != nil { // the cluster is being created, so the command has not failed
		s.log.logger().Warn("cannot read the type of the new cluster", "error", err)
		return
	}
	s.warnUntested(k, c)
}
