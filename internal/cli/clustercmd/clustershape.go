package clustercmd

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
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// ShapeFlags are the flags of a new cluster whose meaning depends on its type.
type ShapeFlags struct {
	workers, controlPlane int
	Roles, Values         []string
	cni                   string

	// Kind is the description of the enabled type, or nil if the server gives none. fill sets it.
	Kind *types.ClusterKind
}

func (f *ShapeFlags) add(s *kit.Session, c *cobra.Command, spec *types.ClusterCreateSpec) {
	kit.FlagGroup(c, kit.OwnFlags, func(set *pflag.FlagSet) {
		set.StringVarP(&spec.Type, "type", "k", "", "`TYPE` of the cluster; \"pleiad kind list\" shows the types")
		set.IntVarP(&f.workers, "worker-count", "c", 1, "`NUMBER` of workers; a type can have its own default")
		set.IntVar(&f.controlPlane, "control-plane", 1, "`NUMBER` of control plane nodes, usually 1, 3 or 5; a type can have its own default")
		set.StringSliceVar(&f.Roles, "role", nil, "number of nodes in a role of the type as `NAME=COUNT`; may be repeated")
		set.StringArrayVar(&f.Values, "set", nil, "setting or parameter of the type as `NAME=VALUE`, or of an add-on as ADD-ON.NAME=VALUE; may be repeated")
	})
	kit.Must(c.RegisterFlagCompletionFunc("type", CompleteEnabledTypes(s)))
	kit.Must(c.RegisterFlagCompletionFunc("role", completeForType(s, roleWords)))
	kit.Must(c.RegisterFlagCompletionFunc("set", completeForType(s, settingWords)))
}

// fill sets the type, the settings and the counts that the user gives or answers. The questions
// come in Photon's order, because scripts pipe their answers in.
func (f *ShapeFlags) fill(ctx context.Context, s *kit.Session, c *cobra.Command, spec *types.ClusterCreateSpec) error {
	if err := f.Parse(c, spec); err != nil {
		return err
	}
	all, err := kindsFor(ctx, s, spec)
	if err != nil {
		return err
	}
	guided := spec.Type == "" && s.Prompt.Attended()
	typeQuestion := kit.Question{Flag: "type", Prompt: "Cluster type", Value: &spec.Type, Fallback: proposedType(all)}
	if len(all) > 1 {
		typeQuestion.Prompt += ", one of " + typeNames(all)
	}
	if err := s.Prompt.Ask(typeQuestion); err != nil {
		return err
	}
	api, err := s.Conn.API()
	if err != nil {
		return err
	}
	spec.Type = TypeMeant(ctx, api, spec.Type)
	f.Kind = nouns.KindNamed(all, spec.Type)
	if f.Kind != nil && len(f.Kind.Parameters) > 0 {
		takeForParameters(spec)
	}

	// Another image may define the type differently, so only the server can check the names then.
	if f.Kind != nil && !c.Flags().Changed("image-id") {
		if err := CheckNames(f.Kind, spec); err != nil {
			return err
		}
	}
	if f.Kind != nil && f.Kind.Has(types.FeatureAdvancedSettings) { // for other types, scripts may rely on the last value
		if _, err := parseSettings(slices.DeleteFunc(slices.Clone(f.Values), isOfAddOn)); err != nil {
			return err
		}
	}
	if c.Flags().Changed("from-backup") { // a copy gets the original's pools
		return nil
	}
	k := cmp.Or(f.Kind, AssumedKind(spec.Type))
	if err := askForWorkers(s.Prompt, k, spec); err != nil || !guided || k.Has(types.FeatureAdvancedSettings) {
		return err
	}
	return askForSettings(s.Prompt, k, spec)
}

func (f *ShapeFlags) Parse(c *cobra.Command, spec *types.ClusterCreateSpec) (err error) {
	if c.Flags().Changed("worker-count") {
		spec.WorkerCount = &f.workers
	}
	if c.Flags().Changed("control-plane") {
		spec.ControlPlaneCount = &f.controlPlane
	}
	if c.Flags().Changed("data-disk-size") && spec.DataDiskGB < 1 {
		return kit.Usagef("--data-disk-size must be at least 1 (was %d)", spec.DataDiskGB)
	}
	spec.RoleCounts, spec.Settings = map[string]int{}, map[string]string{}
	for _, text := range f.Roles {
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
	for _, text := range f.Values {
		switch name, value, hasValue := strings.Cut(text, "="); {
		case !hasValue || name == "":
			return kit.Usagef("--set must be NAME=VALUE or ADD-ON.NAME=VALUE (was %q)", text)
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
			return nil, kit.Usagef("--set must be NAME=VALUE (was %q)", text)
		}
		if first, given := settings[name]; given && first != value {
			return nil, kit.Usagef("the setting %s has two values; give it once, with all its items in one value", name)
		}
		settings[name] = value
	}
	return settings, nil
}

func parseRoleCount(text string) (name string, count int, _ error) {
	name, number, _ := strings.Cut(text, "=")
	name = strings.TrimSpace(name)
	count, err := kit.ParseCount("--role", number)
	if err != nil || name == "" {
		return "", 0, kit.Usagef("--role must be NAME=COUNT with a count of 0 or more (was %q)", text)
	}
	return name, count, nil
}

// kindsFor returns the enabled types. An earlier server has none, and can serve a spec only if that
// uses none of the fields which it would ignore.
func kindsFor(ctx context.Context, s *kit.Session, spec *types.ClusterCreateSpec) ([]types.ClusterKind, error) {
	api, err := s.Conn.API()
	if err != nil {
		return nil, err
	}
	all, err := nouns.EnabledKinds(ctx, api)
	switch {
	case !errors.Is(err, nouns.ErrNoKinds):
		return all, err
	case len(spec.Settings) > 0 || len(spec.RoleCounts) > 0 || spec.DataDiskGB > 0:
		return nil, kit.Usagef("%w; omit --role, --data-disk-size and --set NAME=VALUE", err)
	}
	return nil, nil
}

// CheckNames refuses roles and settings that a type does not have.
func CheckNames(k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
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
			return kit.Usagef("type %s has no setting %q; see \"pleiad kind show %[1]s\", or write ADD-ON.NAME=VALUE for an add-on", k.Type, name)
		}
	}
	return nil
}

func unknownParameter(k *types.ClusterKind, name string) error {
	if closest, found := input.Closest(name, convert.To[*model.ClusterKind](k).SettingNames()); found {
		return kit.Usagef("type %s has no setting %q; did you mean %s?", k.Type, name, closest)
	}
	return kit.Usagef("type %s has no setting %q; \"pleiad kind show %[1]s\" lists the settings, and the parameters that you can set", k.Type, name)
}

func askForWorkers(p *kit.Prompter, k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
	role := k.RoleIn(types.GroupWorkers)
	if role == nil || spec.WorkerCount != nil {
		return nil
	}
	if _, given := spec.RoleCounts[role.Name]; given {
		return nil
	}
	answer, fallback := "", strconv.Itoa(role.DefaultCount)
	err := p.Ask(kit.Question{Flag: "worker-count", Prompt: kit.Capitalized(role.Name) + " count", Value: &answer, Fallback: fallback})
	if err != nil || answer == fallback {
		return err
	}
	count, err := kit.ParseCount("--worker-count", answer)
	if err != nil {
		return err
	}
	spec.WorkerCount = &count
	return nil
}

func askForSettings(p *kit.Prompter, k *types.ClusterKind, spec *types.ClusterCreateSpec) error {
	for _, setting := range k.Settings {
		if _, given := spec.Settings[setting.Name]; given {
			continue
		}
		fmt.Fprintln(p.Out, kit.OneLine(setting.Description))
		var answer string
		prompt := kit.OneLine(setting.Name + ", " + AllowedText(setting))
		if err := p.Ask(kit.Question{Prompt: prompt, Value: &answer, Fallback: setting.Default, Optional: true}); err != nil {
			return err
		}
		if answer != setting.Default {
			spec.Settings[setting.Name] = answer
		}
	}
	return nil
}

// PinCounts writes the numbers of control plane nodes and workers into the template of a warm pool,
// where its list reads them.
func (f *ShapeFlags) PinCounts(spec *types.ClusterCreateSpec) {
	k := cmp.Or(f.Kind, AssumedKind(spec.Type))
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
func warnOfNewCluster(ctx context.Context, s *kit.Session, api *client.Client, id string) {
	var k *types.ClusterKind
	c, err := api.Clusters.Get(ctx, id)
	if err == nil {
		k, err = KindOf(ctx, api, c)
	}
	if err != nil { // the cluster is being created, so the command has not failed
		s.Log.Logger().Warn("cannot read the type of the new cluster", "error", err)
		return
	}
	warnUntested(s, k, c)
}
